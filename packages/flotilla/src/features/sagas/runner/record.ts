import { reportFailure } from '../../../admin/failed-work.ts';
import { stackOf } from '../../../call/failure.ts';
import { runInContext } from '../../../context/current.ts';
import { hexIn } from '../../../context/hex.ts';
import type { Operation } from '../../../contract/compile-operations.ts';
import { sharedNow } from '../../../database/clocks/shared-clock.ts';
import { runTag } from '../../../database/session/reading.ts';
import type { Sql } from '../../../database/statements/sql.ts';
import { storableText, stringOf } from '../../../errors/error-text.ts';
import type { Database, SqlSession } from '../../../host/database.ts';
import type { Host } from '../../../host/host.ts';
import type { Limits } from '../../../limits.ts';
import type { ServedVersions } from '../../../service/served-versions.ts';
import type { Telemetry } from '../../../telemetry/telemetry.ts';
import { recordExpiry } from '../../../work/idempotency-record.ts';
import type { ResultCipher } from '../../../work/result-cipher.ts';
import { sagaLimits } from '../limits.ts';
import { encryptedChanges, missingKey } from '../model/encrypted-journal.ts';
import { incompatible } from '../model/incompatibility.ts';
import { type Changes, Journal } from '../model/journal.ts';
import { outageOf } from '../model/outage.ts';
import type { Decision } from '../model/saga.ts';
import { completedOutcome } from '../model/saga.ts';
import type { OwnedSaga } from '../model/stored-saga.ts';
import type { Suspension, WaitInputs } from '../model/waits.ts';
import { compensateChild } from '../store/interventions.ts';
import { appendPieces, retractPieces, type StreamingStepId, trimPieces } from '../store/pieces.ts';
import { type CallerRecord, inputDigestOf, type ResponseParts, respond } from '../store/respond.ts';
import { lostSaga, type NextState, renewSaga, type Writes, writeSaga } from '../store/rows.ts';
import { readOutside } from '../store/signals.ts';
import { writeOverflow } from './journal-writer.ts';
import type { PieceStore } from './piece-writer.ts';
import type { SagaCalls } from './step-calls.ts';

export interface SagaRecorderParts {
	readonly database: Database;
	readonly host: Host;
	readonly telemetry: Telemetry;
	/** Called when a saga has ended. */
	readonly onEnded: (saga: OwnedSaga, caller: CallerRecord | undefined) => void;
	/** Called when a saga has begun to wait for an operator. */
	readonly onFailed: (saga: OwnedSaga) => void;
	/** Called when the readers of a saga's stream have something new. */
	readonly onStreamed: (id: string) => void;
	readonly limits: Limits;
	readonly cipher: ResultCipher;
	readonly commands: ResponseParts['commands'];
}

type Decided<Next> = Decision & { readonly next: Next };

/** Records the progress of sagas in the database of their service. */
export class SagaRecorder {
	readonly #parts: SagaRecorderParts;

	constructor(parts: SagaRecorderParts) {
		this.#parts = parts;
	}

	/** The current time on the same clock, as a piece of SQL. */
	get now(): Sql {
		return sharedNow(this.#parts.database, this.#parts.host.clock);
	}

	get responseParts(): ResponseParts {
		const { host, limits, commands, cipher } = this.#parts;
		return {
			cipher,
			commands,
			now: this.now,
			crypto: host.crypto,
			expiresAtMs: recordExpiry(host.clock.wallMs(), limits),
		};
	}

	/** Reads the time and the signals of a saga. */
	async readWaitInputs({ id }: OwnedSaga, after: number): Promise<WaitInputs> {
		const { database, cipher } = this.#parts;
		const inputs = await database.snapshot(
			(session) => readOutside(session, id, after, this.now),
			'read-committed',
		);
		try {
			const signals = inputs.signals.map((one) => ({ ...one, value: cipher.decrypt(one.value) }));
			return { ...inputs, signals };
		} catch (error) {
			throw incompatible(missingKey(error));
		}
	}

	/** Writes changes of a journal, if this instance still owns the saga. */
	write(saga: OwnedSaga, changes: Changes): Promise<void> {
		return this.#transact((session) => this.#write(session, saga, changes));
	}

	/** The stream of a saga. Each change fails unless this instance still owns the saga. */
	pieceStore(saga: OwnedSaga, command: Operation): PieceStore {
		const { host, cipher, onStreamed } = this.#parts;
		const change = async (
			step: string,
			write: (t: Writes, id: StreamingStepId) => Promise<void>,
		): Promise<void> => {
			const mark = hexIn('x'.repeat(16), [host.random.uint32(), host.random.uint32()]);
			const id = { saga: saga.id, run: saga.run, step, mark };
			await this.#transact(async (session) => {
				await this.#write(session, saga, { entries: [], taken: [] });
				await write({ run: runTag(session) }, id);
			});
			onStreamed(saga.id);
		};
		return {
			command,
			append: (step, batch) => change(step, (t, id) => appendPieces(t, id, cipher.encrypt(batch))),
			retract: (step) => change(step, retractPieces),
		};
	}

	/** The stored claim may outlive steps of its journal. Call it within each transaction that writes for a running saga. */
	checkContinuity({ id, breaks }: OwnedSaga): void {
		if (breaks !== undefined && breaks !== this.#parts.database.continuity?.breaks)
			throw lostSaga(id);
	}

	/** See `compensateChild`. */
	compensateChild(parent: OwnedSaga, id: string): Promise<Suspension | undefined> {
		return this.#transact((session) => {
			this.checkContinuity(parent);
			return compensateChild(session, id, parent);
		});
	}

	/** Records how a saga continues, together with the changes of its journal. */
	async record(
		saga: OwnedSaga,
		journal: Journal,
		decision: Decision,
		calls: SagaCalls,
	): Promise<void> {
		switch (decision.next) {
			case 'compensate': {
				// Rejects an error whose data the contract does not allow.
				calls.rejection(decision.rejection);
				const outcome = JSON.stringify(decision.rejection);
				await this.#enter(saga, journal, { state: 'compensating', outcome, isOwned: true });
				return;
			}
			case 'complete':
			case 'reject':
				return this.#end(saga, journal, decision, calls);
			case 'wait': {
				const state = saga.rejection === undefined ? 'waiting' : 'compensating';
				return this.#enter(saga, journal, { state, suspension: decision, shape: journal.shape });
			}
			case 'continue':
				return this.#renew(saga, journal, decision, calls.versions);
			case 'retry':
			case 'fail':
				return this.#recordFailure(saga, journal, decision, calls);
		}
	}

	/** Gives a saga its next state. @param more Further writes of the same transaction. */
	async #enter(
		saga: OwnedSaga,
		journal: Journal,
		next: NextState,
		more?: (session: SqlSession) => Promise<void>,
	): Promise<void> {
		await writeOverflow(journal, (changes) => this.write(saga, changes));
		const changes = journal.unwritten;
		await this.#transact(async (session) => {
			await this.#write(session, saga, changes, next);
			await more?.(session);
		});
		journal.written(changes);
	}

	/** Ends a saga and records its response together. */
	async #end(
		saga: OwnedSaga,
		journal: Journal,
		decision: Decided<'complete' | 'reject'>,
		calls: SagaCalls,
	): Promise<void> {
		const isCompleted = decision.next === 'complete';
		const response = isCompleted
			? await calls.result(decision.result)
			: calls.rejection(decision.rejection);
		const outcome = isCompleted ? completedOutcome : JSON.stringify(decision.rejection);
		const stored = JSON.stringify(response);
		const next = { state: 'ended', outcome, response: this.#parts.cipher.encrypt(stored) } as const;
		let caller: CallerRecord | undefined;
		await this.#enter(saga, journal, next, async (session) => {
			caller = await respond(session, saga, response, this.responseParts);
		});
		this.#parts.onEnded(saga, caller);
	}

	#renew(
		saga: OwnedSaga,
		journal: Journal,
		decision: Decided<'continue'>,
		{ version, inputSince: since, current }: ServedVersions,
	): Promise<void> {
		const { host } = this.#parts;
		const inputDigest = inputDigestOf(saga, host.crypto);
		return this.#enter(saga, journal, { state: 'running' }, async (session) => {
			const t = { run: runTag(session) };
			await renewSaga(t, saga.id, { ...decision, inputDigest, version, since });
			// The run that ends here stays, because its readers may be behind.
			if (current.pieces !== undefined) await trimPieces(t, saga.id, saga.run);
		});
	}

	async #recordFailure(
		saga: OwnedSaga,
		journal: Journal,
		decision: Decided<'retry' | 'fail'>,
		calls: SagaCalls,
	): Promise<void> {
		const { attempts, counted } = decision;
		const hasFailed = decision.next === 'fail';
		const { telemetry, database } = this.#parts;
		const report = (): void =>
			reportFailure(telemetry, database.name, {
				kind: 'saga',
				id: saga.id,
				name: saga.operation,
				state: hasFailed ? 'failed' : 'retrying',
				attempts,
				error: stringOf(decision.error),
			});
		// The log line belongs to the trace of the saga.
		runInContext(calls.call, report, undefined, undefined);
		const isCompensating = saga.rejection !== undefined;
		const next: NextState = {
			state: hasFailed ? 'failed' : isCompensating ? 'compensating' : 'running',
			// The response to the COMMIT of a decision may have been lost. Nothing has followed from it yet.
			...(!isCompensating && { outcome: '' }),
			delayMs: hasFailed ? 0 : decision.delayMs,
			attempts,
			counted,
			error: storableText(stackOf(decision.error).slice(0, sagaLimits.errorLength)),
		};
		try {
			await this.#enter(saga, journal, next);
		} catch (error) {
			if (outageOf(error) !== undefined) throw error;
			// The database rejects an entry. Without a record, the saga would run again at once, and forever.
			await this.#enter(saga, new Journal(), next);
		}
		if (hasFailed) this.#parts.onFailed(saga);
	}

	#write(session: SqlSession, saga: OwnedSaga, changes: Changes, next?: NextState): Promise<void> {
		this.checkContinuity(saga);
		return writeSaga({ run: runTag(session) }, saga, {
			...encryptedChanges(changes, this.#parts.cipher),
			next,
			now: this.now,
		});
	}

	#transact<T>(work: (session: SqlSession) => Promise<T>): Promise<T> {
		return this.#parts.database.transaction(work, 'read-committed');
	}
}
