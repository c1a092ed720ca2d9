import type { CallContext } from '../call/call-context.ts';
import { digestOf } from '../call/input-digest.ts';
import { sql } from '../database/statements/sql.ts';
import { errorText } from '../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { SqlSession } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import { checkSameInput, recordOfResult, responseOf } from './command-record.ts';
import { commandKey, keptUntilMs, rejectIfForgotten } from './idempotency-key.ts';
import type { CommandForms, IdempotencyRecord } from './idempotency-record.ts';
import { encryptedRecord } from './idempotency-record.ts';
import { insertRecord, type RecordKey, replaceRecord } from './idempotency-store.ts';
import type { UnitOfWork } from './unit-of-work.ts';

/** The outcome of a request that has left, or is about to, and has no response yet. */
const inDoubt = 'in-doubt';

/** The value of such a record. */
interface Claim {
	/** The id of the call that has sent the request. */
	readonly call: string;
	readonly operatorRetries: number;
}

/**
 * A command of an external API that does not deduplicate it. The idempotency records of the calling service do that instead:
 *
 *   no record ── before the request ──> in doubt ── success ──> recorded, and replayed from then on
 *       ^────── a failure without an effect ──┘
 *
 * A record that stays in doubt, after a lost response or a crash, rejects every repetition until an operator retries the work.
 */
export class SentCommand {
	readonly #call: CallContext;
	readonly #unit: UnitOfWork;
	readonly #clock: Host['clock'];
	readonly #key: RecordKey;
	readonly #command: CommandForms;
	readonly #claim: IdempotencyRecord;
	readonly #expiresAtMs: number;

	constructor(call: CallContext, unit: UnitOfWork, { clock, crypto }: Host) {
		const {
			operation: { version },
			operatorRetries,
		} = call;
		const command = {
			inputDigest: digestOf(call.sent.input, call, crypto),
			version,
			since: version,
		};
		const value: Claim = { call: call.id, operatorRetries };
		this.#call = call;
		this.#unit = unit;
		this.#clock = clock;
		this.#key = commandKey(call, command, crypto);
		this.#command = command;
		this.#claim = { ...command, outcome: inDoubt, value };
		this.#expiresAtMs = keptUntilMs(call, clock.wallMs(), unit.limits);
	}

	/**
	 * Runs `send`, unless an earlier attempt has.
	 *
	 * @throws {FlotillaError} `FLOTILLA_EXTERNAL_IN_DOUBT`, or the error of `send`.
	 */
	async sendOnce(send: () => Promise<unknown>): Promise<unknown> {
		const call = this.#call;
		const earlier = await this.#unit.find(this.#key, call);
		if (earlier !== undefined && earlier.outcome !== inDoubt) {
			checkSameInput(call, earlier, this.#command);
			return responseOf(call, earlier, { command: this.#command, source: 'record' });
		}
		if (earlier === undefined) rejectIfForgotten(call, this.#clock.wallMs());
		const isFree =
			earlier === undefined || (earlier.value as Claim).operatorRetries < call.operatorRetries;
		if (!(isFree && (await this.#take(earlier)))) throw this.#doubt();
		let result: unknown;
		try {
			result = await send();
		} catch (error) {
			if (call.command?.effect === 'none') await this.#release();
			throw error;
		}
		await this.#record(result).catch((error: unknown) => this.#warn(error));
		return result;
	}

	async #record(result: unknown): Promise<void> {
		const record = { ...this.#command, ...(await recordOfResult(this.#call, result)) };
		await this.#transact(async (session) =>
			replaceRecord(
				session,
				this.#key,
				encryptedRecord(record, this.#unit.cipher),
				this.#expiresAtMs,
			),
		);
	}

	/** Returns false if a concurrent attempt was first. */
	async #take(earlier: IdempotencyRecord | undefined): Promise<boolean> {
		const times = { nowMs: this.#unit.expiry.nowMs(), expiresAtMs: this.#expiresAtMs };
		try {
			return await this.#transact(async (session) => {
				if (earlier !== undefined) await this.#delete(session, earlier);
				return insertRecord(session, this.#key, this.#claim, times);
			});
		} catch (error) {
			if (isFlotillaError(error, 'FLOTILLA_COMMIT_UNKNOWN')) await this.#release();
			throw error;
		}
	}

	#release(): Promise<void> {
		return this.#transact((session) => this.#delete(session, this.#claim)).catch((error: unknown) =>
			this.#warn(error),
		);
	}

	#transact<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
		return this.#unit.database.transaction(work, 'read-committed');
	}

	/** The caller gets the outcome even if it cannot be stored. Only a repetition would then be in doubt. */
	#warn(error: unknown): void {
		const { log, operation } = this.#call;
		log.warn('the outcome of an external command could not be recorded', {
			operation: operation.address,
			error: errorText(error),
		});
	}

	async #delete(session: SqlSession, { value }: IdempotencyRecord): Promise<void> {
		const { scope, key } = this.#key;
		await session.query(sql`
			delete from flotilla_once
			where scope = ${scope} and key = ${key} and outcome = ${inDoubt} and value = ${JSON.stringify(value)}`);
	}

	#doubt(): FlotillaError {
		const { address } = this.#call.operation;
		const message = `${address} was not sent again: an earlier attempt has sent it, and its outcome is unknown.`;
		return new FlotillaError('FLOTILLA_EXTERNAL_IN_DOUBT', message, {
			details: { operation: address },
		});
	}
}
