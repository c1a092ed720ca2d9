import type { CallContext } from '../call/call-context.ts';
import type { CommandLife } from '../call/command-life.ts';
import { digestOf } from '../call/input-digest.ts';
import type { OperationVersions, StoredResponse } from '../call/operation-versions.ts';
import type { SentInput } from '../call/sent-input.ts';
import { hasGeneratedKey, traitsOf } from '../context/identity.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import type { Writer } from '../database/session/session.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Host } from '../host/host.ts';
import { InFlight } from '../host/in-flight.ts';
import {
	checkSameInput,
	recordIn,
	recordOfError,
	recordOfResult,
	responseOf,
	succeeded,
	unrecorded,
} from './command-record.ts';
import { checkMayBegin, checkSameResult, type Handler, runHandler } from './command-rules.ts';
import { DeferredResults, resultDeferred } from './deferred-results.ts';
import { commandKey, keptUntilMs, rejectIfForgotten } from './idempotency-key.ts';
import type { IdempotencyRecord } from './idempotency-record.ts';
import { type CommandForms, compareInputs } from './idempotency-record.ts';
import type { RecordKey } from './idempotency-store.ts';
import { ended, follow, InFlightCommand, isCancelled } from './in-flight-command.ts';
import type { Idempotency } from './transaction-body.ts';
import type { TransactionOptions, UnitOfWork } from './unit-of-work.ts';

/** The idempotency data of one run of a command. */
interface CommandRun {
	readonly key: RecordKey;
	readonly command: CommandForms;
	readonly versions: OperationVersions | undefined;
	readonly expiresAtMs: number;
	/** The record that decides the response instead of the handler: that of an earlier run, or of a delegation. */
	recorded: IdempotencyRecord | undefined;
	/** The result that its transaction has committed. */
	result: unknown;
}

/**
 * Runs the commands of a service so that each idempotency key has one response: the result, or the
 * declared error, that was recorded in the same commit as its effect. `CommandLife` has the states.
 */
export class CommandRunner {
	readonly #unit: UnitOfWork;
	readonly #host: Host;
	readonly #versions: ReadonlyMap<string, OperationVersions>;
	readonly #inFlight = new InFlight<string, InFlightCommand>();
	readonly #runs = new WeakMap<CallContext, CommandRun>();
	/** The responses of delegated commands. */
	readonly deferredResults: DeferredResults;

	/** @param versions By the name of the operation. */
	constructor(unit: UnitOfWork, host: Host, versions: ReadonlyMap<string, OperationVersions>) {
		this.#versions = versions;
		this.#unit = unit;
		this.#host = host;
		this.deferredResults = new DeferredResults(
			host.clock,
			unit.database.kind !== 'embedded',
			(key) => unit.fence?.about(key.tenant, () => unit.find(key)) ?? unit.find(key),
		);
	}

	/** Wraps a handler so that it takes effect once for each idempotency key. */
	idempotent(handler: Handler): Handler {
		const run = (input: never, call: CallContext) =>
			call.operation.idempotent
				? runHandler(handler, input, call)
				: this.#runOnce(handler, input, call);
		return this.#unit.sessions?.command(run) ?? run;
	}

	/** See `LocalOperation.hasRecord`. */
	readonly hasRecord = async (call: CallContext): Promise<boolean> => {
		const { key, command } = this.#newRun(call);
		if (this.#inFlight.get(idOf(key, call)) !== undefined) return true;
		const record = await this.#unit.find(key, call);
		return record !== undefined && compareInputs(command, record) !== 'other';
	};

	/** The command of a call, in its current version and in the one in which it was sent. */
	formsOf(call: CallContext): CommandForms {
		return this.#formsOf(call, true);
	}

	#formsOf(call: CallContext, needsDigests: boolean): CommandForms {
		const { operation, sent, forwarding } = call;
		const digest = ({ input }: SentInput): string =>
			needsDigests ? digestOf(input, call, this.#host.crypto) : '';
		return {
			inputDigest: digest(sent),
			version: operation.version,
			since: this.#versions.get(operation.name)?.since ?? operation.version,
			older: forwarding && {
				version: forwarding.version,
				inputDigest: digest(forwarding.sent),
			},
		};
	}

	/** Implements `tx` of the environment: the one transaction of the running command. */
	transaction<T>(
		call: CallContext,
		work: (t: Writer) => Promise<T> | T,
		options: TransactionOptions = { branch: call.branch },
	): Promise<T> {
		const run = this.#runs.get(call);
		return this.#transact(call, run && new RecordingResult<T>(call, run), work, options);
	}

	/**
	 * Commits `work` as the one transaction of a command with idempotency keys, with a record that the response
	 * follows later. The result of the handler is then ignored, and the command waits for the final record.
	 */
	async delegate(call: CallContext, work: (t: Writer) => Promise<void>): Promise<void> {
		const run = this.#runs.get(call) as CommandRun;
		const placeholder = recordOf(run, { outcome: resultDeferred, value: undefined });
		await this.#transact(call, recording(run, placeholder), work, {});
		run.recorded = placeholder;
		call.command?.on('delegate');
	}

	async #transact<T>(
		call: CallContext,
		idempotency: Idempotency<T> | undefined,
		work: (t: Writer) => Promise<T> | T,
		options: TransactionOptions,
	): Promise<T> {
		const outcome = await asTransactionOf(checkMayBegin(call), () =>
			this.#unit.transaction(call, idempotency, work, options),
		);
		const run = this.#runs.get(call);
		if ('result' in outcome) {
			if (run !== undefined) run.result = outcome.result;
			return outcome.result;
		}
		(run as CommandRun).recorded = outcome.recorded;
		// Ends the handler early. Its result is ignored.
		throw new FlotillaError('FLOTILLA_CANCELLED', 'An earlier run has recorded the response.');
	}

	/** Runs a command, or waits for one in flight that has the same key. */
	async #runOnce(handler: Handler, input: never, call: CallContext): Promise<unknown> {
		const run = this.#newRun(call);
		const { older } = run.command;
		const inputDigest = older ? `${older.version} ${older.inputDigest}` : run.command.inputDigest;
		const id = idOf(run.key, call);
		for (;;) {
			const leader = this.#inFlight.get(id);
			if (leader === undefined || isCancelled(leader.call)) break;
			if (leader.inputDigest !== inputDigest) {
				// Do not reject the reused key yet: it belongs to whichever input commits first, and the leader may still fail.
				await ended(leader);
				if (call.cancellation.reason !== undefined) throw call.cancellation.reason;
				continue;
			}
			this.#host.onState?.('command.joined');
			try {
				return await follow(leader, call);
			} catch (error) {
				// The leader was cancelled by its caller. This command runs instead, unless it is cancelled too.
				if (!isCancelled(leader.call) || isCancelled(call)) throw error;
			}
		}
		if (call.onlyRecorded) return this.#replayOnly(call, run);
		const own = new InFlightCommand(call, inputDigest, this.#lead(handler, input, call, run));
		this.#inFlight.set(id, own);
		try {
			return await own.response;
		} finally {
			if (this.#inFlight.get(id) === own) this.#inFlight.delete(id);
		}
	}

	#newRun(call: CallContext): CommandRun {
		const { clock, crypto } = this.#host;
		const expiresAtMs = keptUntilMs(call, clock.wallMs(), this.#unit.limits);
		// A digest detects a key that comes again with another input. One that is made for this call comes again only with it.
		const command = this.#formsOf(call, !(call.hasNewKey && hasGeneratedKey(call.origin)));
		return {
			key: commandKey(call, command, crypto),
			command,
			versions: this.#versions.get(call.operation.name),
			expiresAtMs,
			recorded: undefined,
			result: undefined,
		};
	}

	/** Serves a call with `onlyRecorded`. Others must not wait for this call, because it never runs. */
	async #replayOnly(call: CallContext, run: CommandRun): Promise<unknown> {
		const recorded = await this.#unit.find(run.key, call);
		if (recorded !== undefined) return this.#replay(call, run, recorded);
		throw unrecorded(call);
	}

	async #lead(
		handler: Handler,
		input: never,
		call: CallContext,
		run: CommandRun,
	): Promise<unknown> {
		if (!call.hasNewKey) {
			const recorded = await this.#unit.find(run.key, call);
			if (recorded !== undefined) {
				this.#host.onState?.('command.replayed');
				return this.#replay(call, run, recorded);
			}
			if (call.origin.atMs !== undefined) rejectIfForgotten(call, this.#host.clock.wallMs());
		}
		this.#host.onState?.('command.started');
		this.#runs.set(call, run);
		let result: unknown;
		try {
			result = await runHandler(handler, input, call);
		} catch (error) {
			if (run.recorded !== undefined) return this.#replay(call, run, run.recorded);
			return this.#recordError(call, run, error);
		}
		if (run.recorded !== undefined) return this.#replay(call, run, run.recorded);
		if (call.command?.state === 'committed') return checkSameResult(call, result, run.result);
		return this.#recordResult(call, run, result);
	}

	/** Records the result of a command without a transaction, in a new one. */
	async #recordResult(call: CallContext, run: CommandRun, result: unknown): Promise<unknown> {
		const idempotency = new RecordingResult<unknown>(call, run);
		const { branch, command } = call;
		const record = () => this.#unit.transaction(call, idempotency, () => result, { branch });
		// A record alone is no effect. A prepared one is: it blocks others until the coordinator ends it.
		const outcome = await (branch && command ? asTransactionOf(command, record) : record());
		if ('recorded' in outcome) return this.#replay(call, run, outcome.recorded);
		return result;
	}

	/**
	 * Records a declared error, which is a response too. The command's writes were rolled back with its
	 * transaction. Throws the error, or returns the response that a concurrent run has recorded.
	 */
	async #recordError(call: CallContext, run: CommandRun, error: unknown): Promise<unknown> {
		if (!isDeclaredError(error) || error.operation !== call.operation.address) throw error;
		// Other branches of the handler may continue while the record is written.
		if (call.command !== undefined) call.command.failedWith = error.effect;
		const record = recordOf(run, recordOfError(call, error));
		const outcome = await this.#unit.transaction(call, recording(run, record), () => {});
		if ('recorded' in outcome) return this.#replay(call, run, outcome.recorded);
		throw error;
	}

	/** Returns the recorded result, or throws the recorded error. Waits if the command was delegated. */
	async #replay(call: CallContext, run: CommandRun, recorded: IdempotencyRecord): Promise<unknown> {
		const { command, versions } = run;
		const replay = { command, versions, source: 'record' } as const;
		checkSameInput(call, recorded, command);
		if (recorded.outcome !== resultDeferred) return responseOf(call, recorded, replay);
		if (!traitsOf(call.origin).awaitsResult) {
			// The report makes the caller ask again, if it must know when the work has ended.
			call.supervisor?.report({ isDelegated: true });
			return responseOf(call, { ...recorded, outcome: succeeded }, replay);
		}
		const source = call.command?.state === 'delegated' ? 'delegate' : 'record';
		const final = await this.deferredResults.wait(run.key, call, source === 'record');
		checkSameInput(call, final, command);
		return responseOf(call, final, { command, versions, source });
	}
}

/** Parts of two transactions are two runs: one may commit and the other not. */
function idOf({ scope, key }: RecordKey, { branch }: CallContext): string {
	return `${scope} ${key} ${branch?.transaction ?? ''}`;
}

function recordOf({ command, versions }: CommandRun, response: StoredResponse): IdempotencyRecord {
	return recordIn(command, response, versions);
}

/** Runs a transaction, and keeps the state of its command in step with it. */
async function asTransactionOf<T>(command: CommandLife, begin: () => Promise<T>): Promise<T> {
	command.on('begin');
	const transaction = begin();
	command.transaction = transaction;
	try {
		const outcome = await transaction;
		command.on('commit');
		return outcome;
	} catch (error) {
		// A connection that is lost during COMMIT leaves the command pending.
		if (isFlotillaError(error) && error.effect === 'unknown') throw error;
		command.on('rollBack');
		command.rolledBackBy = error;
		command.checkedOutput = undefined;
		throw error;
	}
}

/** Records the result of a transaction as the response. A class, for the reason at `OpenedCall`. */
class RecordingResult<T> implements Idempotency<T> {
	readonly key: RecordKey;
	readonly expiresAtMs: number;
	readonly #call: CallContext;
	readonly #run: CommandRun;

	constructor(call: CallContext, run: CommandRun) {
		this.key = run.key;
		this.expiresAtMs = run.expiresAtMs;
		this.#call = call;
		this.#run = run;
	}

	async record(result: T): Promise<IdempotencyRecord> {
		return recordOf(this.#run, await recordOfResult(this.#call, result));
	}
}

function recording({ key, expiresAtMs }: CommandRun, record: IdempotencyRecord): Idempotency<void> {
	// Given as a function, so that a conflict returns the stored record. A plain value would only report that one exists.
	return { key, expiresAtMs, record: () => record };
}
