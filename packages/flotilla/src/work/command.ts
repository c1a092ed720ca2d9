import type { CallContext, CommandProgress } from '../call/call-context.ts';
import { failureOf, invalid } from '../call/failure.ts';
import { digestOf, sameJson } from '../call/input-digest.ts';
import { madeKeys } from '../call/made-keys.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import { wireForm } from '../contract/wire-form.ts';
import type { Writer } from '../database/session.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import type { Host } from '../host/host.ts';
import { commandKey, keptUntilMs } from './idempotency-key.ts';
import {
	type IdempotencyRecord,
	ofUnknownTenant,
	type RecordKey,
	signedIn,
	wasErased,
} from './idempotency-store.ts';
import { answeredLater, compensated, LaterAnswers } from './later-answers.ts';
import type { Ending, Idempotency, UnitOfWork } from './unit-of-work.ts';

type Handler = (input: never, call: never) => unknown;

/** A command in progress. Others with the same key wait for its answer. */
interface InFlightCommand {
	readonly call: CallContext;
	readonly inputDigest: string;
	readonly answer: Promise<unknown>;
}

/** The idempotency data of one run of a command, for its transaction. */
interface CommandRun {
	readonly key: RecordKey;
	readonly inputDigest: string;
	readonly expiresAtMs: number;
	/** Whether its transaction only begins a saga, which answers the command. */
	isAnsweredLater: boolean;
	/** The record of an earlier run, set by the transaction that found it; or that of a saga. */
	recorded: IdempotencyRecord | undefined;
}

/**
 * Runs the commands of a service so that each idempotency key has one answer: the result, or the
 * declared error, that was recorded in the same commit as its effect.
 */
export class CommandRunner {
	readonly #unit: UnitOfWork;
	readonly #host: Host;
	readonly #inFlight = new Map<string, InFlightCommand>();
	readonly #runs = new WeakMap<CallContext, CommandRun>();
	/** The answers that sagas give. */
	readonly laterAnswers: LaterAnswers;

	constructor(unit: UnitOfWork, host: Host) {
		this.#unit = unit;
		this.#host = host;
		this.laterAnswers = new LaterAnswers(host.clock, unit.database.shared, (key) => unit.find(key));
	}

	/** Wraps a handler so that it takes effect once for each idempotency key. */
	idempotent(handler: Handler): (input: never, call: never) => unknown {
		const run = (input: never, call: CallContext) =>
			call.operation.idempotent
				? runHandler(handler, input, call)
				: this.#runOnce(handler, input, call);
		return this.#unit.replicaReads?.command(run) ?? run;
	}

	/** Implements `tx` of the environment: the one transaction of the running command. */
	async transaction<T>(
		call: CallContext,
		work: (t: Writer) => Promise<T> | T,
		ending: Ending = { branch: call.branch },
	): Promise<T> {
		const command = this.begin(call);
		command.transaction = 'open';
		try {
			const committing = this.#commit(call, work, ending);
			command.committing = committing;
			return await committing;
		} catch (error) {
			// A connection lost during COMMIT leaves the outcome unknown, so the transaction counts as open.
			const lost = isFlotillaError(error) && error.effect === 'unknown';
			if (command.transaction === 'open' && !lost) {
				command.transaction = 'none';
				command.checkedAnswer = undefined;
			}
			throw error;
		}
	}

	/** Throws if a call must not begin a transaction, or not now. */
	begin(call: CallContext): CommandProgress {
		const { command, operation } = call;
		if (command === undefined) {
			const message = `The query ${operation.address} called 'tx'.`;
			throw new FlotillaError('FLOTILLA_TX_OUTSIDE_COMMAND', message);
		}
		if (command.transaction !== 'none' || command.atomic !== undefined) {
			const message = `${operation.address} opened a second transaction.`;
			const effect = ({ none: 'none', open: 'unknown', committed: 'done' } as const)[
				command.transaction
			];
			throw new FlotillaError('FLOTILLA_TX_SECOND', message, {
				effect,
				details: { operation: operation.address },
			});
		}
		const stopped = call.cancellation.reason;
		if (stopped !== undefined) {
			const message = `${operation.address} was cancelled before its transaction began.`;
			throw new FlotillaError(stopped.code, message, { effect: 'none', cause: stopped });
		}
		return command;
	}

	/**
	 * Commits the beginning of a saga as the one transaction of the running command, with a record that the
	 * saga answers it. The handler must then end: its result is ignored, and the command waits for the saga.
	 */
	async beginSaga(call: CallContext, work: (t: Writer) => Promise<void>): Promise<void> {
		const run = this.#runs.get(call);
		if (run === undefined || call.command === undefined) {
			const message = `${call.operation.address} cannot begin a saga: it is not a command with idempotency keys.`;
			throw new FlotillaError('FLOTILLA_TX_OUTSIDE_COMMAND', message);
		}
		if (call.branch !== undefined) {
			const message = `${call.operation.address} cannot begin a saga: it takes part in a transaction of another service.`;
			throw new FlotillaError('FLOTILLA_ATOMIC_CALL', message);
		}
		if (call.command.hasAskedForLock) {
			throw new TypeError(
				`${call.operation.address} cannot begin a saga after 'lock': a saga outlives its locks. Take the lock in a command that a step calls.`,
			);
		}
		if (call.command.effectsElsewhere > 0) {
			throw new TypeError(
				`${call.operation.address} cannot begin a saga after it has called a command or changed a CRDT: the saga would repeat that. Move it into a step.`,
			);
		}
		run.isAnsweredLater = true;
		await this.transaction(call, work);
		const { inputDigest } = run;
		run.recorded = { inputDigest, outcome: answeredLater, value: undefined };
		call.command.transaction = 'open';
		call.command.isAnsweredBySaga = true;
	}

	async #commit<T>(
		call: CallContext,
		work: (t: Writer) => Promise<T> | T,
		ending: Ending,
	): Promise<T> {
		const command = call.command as NonNullable<CallContext['command']>;
		const run = this.#runs.get(call);
		const idempotency = run && this.#idempotencyOf<T>(call, run);
		const outcome = await this.#unit.transaction(call, idempotency, work, ending);
		command.transaction = 'committed';
		if ('result' in outcome) {
			command.result = outcome.result;
			return outcome.result;
		}
		(run as CommandRun).recorded = outcome.recorded;
		// Ends the handler early. Its result is ignored.
		throw new FlotillaError('FLOTILLA_CANCELLED', 'An earlier run answered the command.');
	}

	#idempotencyOf<T>(call: CallContext, run: CommandRun): Idempotency<T> {
		const { key, inputDigest, expiresAtMs } = run;
		const record = (result: T): IdempotencyRecord | Promise<IdempotencyRecord> =>
			run.isAnsweredLater
				? { inputDigest, outcome: answeredLater, value: undefined }
				: recordOfAnswer(call, inputDigest, result);
		return { key, record, expiresAtMs };
	}

	async #runOnce(handler: Handler, input: never, call: CallContext): Promise<unknown> {
		const { clock, crypto } = this.#host;
		const key = call.idempotencyKey;
		const expiresAtMs = keptUntilMs(key, clock.wallMs(), call.operation, this.#unit.limits);
		const inputDigest = digestOf(call.sent.input, key, crypto);
		const recordKey = commandKey(call, inputDigest, crypto);
		// Parts of two transactions are two runs: one may commit and the other not.
		const id = `${recordKey.scope} ${recordKey.key} ${call.branch?.transaction ?? ''}`;
		for (;;) {
			const leader = this.#inFlight.get(id);
			if (leader === undefined || isCancelled(leader.call)) break;
			if (leader.inputDigest !== inputDigest) {
				// The key is that of the command which commits: maybe neither, or one on another instance.
				await ended(leader);
				if (call.cancellation.reason !== undefined) throw call.cancellation.reason;
				continue;
			}
			try {
				return await answerOf(leader, call);
			} catch (error) {
				// The leader was cancelled by its caller. This command runs instead, unless it is cancelled too.
				if (!isCancelled(leader.call) || isCancelled(call)) throw error;
			}
		}
		const run: CommandRun = {
			key: recordKey,
			inputDigest,
			expiresAtMs,
			isAnsweredLater: false,
			recorded: undefined,
		};
		if (call.onlyRecorded) return this.#answerRecorded(call, run);
		const answer = this.#lead(handler, input, call, run);
		const underWay = { call, inputDigest, answer };
		this.#inFlight.set(id, underWay);
		try {
			return await answer;
		} finally {
			if (this.#inFlight.get(id) === underWay) this.#inFlight.delete(id);
		}
	}

	/** Answers a caller whose token has expired. Others must not wait for this call, because it never runs. */
	async #answerRecorded(call: CallContext, run: CommandRun): Promise<unknown> {
		const recorded = await this.#unit.find(run.key, call);
		if (recorded !== undefined) return this.#replay(call, run, recorded);
		throw unauthenticated(call, 'The token has expired, and the command has no answer yet.');
	}

	async #lead(
		handler: Handler,
		input: never,
		call: CallContext,
		run: CommandRun,
	): Promise<unknown> {
		if (!call.hasNewKey) {
			const recorded = await this.#unit.find(run.key, call);
			if (recorded !== undefined) return this.#replay(call, run, recorded);
		}
		this.#runs.set(call, run);
		let result: unknown;
		try {
			result = await runHandler(handler, input, call);
		} catch (error) {
			if (run.recorded !== undefined) return this.#replay(call, run, run.recorded);
			return this.#recordRefusal(call, run, error);
		}
		if (run.recorded !== undefined) return this.#replay(call, run, run.recorded);
		if (call.command?.transaction === 'committed') return sameAnswer(call, result);
		return this.#recordAnswer(call, run, result);
	}

	/** Records the answer of a command without a transaction, in a new one. */
	async #recordAnswer(call: CallContext, run: CommandRun, result: unknown): Promise<unknown> {
		const idempotency = this.#idempotencyOf<unknown>(call, run);
		const { branch } = call;
		const outcome = await this.#unit.transaction(call, idempotency, () => result, { branch });
		if ('recorded' in outcome) return this.#replay(call, run, outcome.recorded);
		return result;
	}

	/**
	 * Records a declared error, which is an answer too. The command's writes were rolled back with its
	 * transaction. Throws the error, or returns the answer that a concurrent run has recorded.
	 */
	async #recordRefusal(call: CallContext, run: CommandRun, error: unknown): Promise<unknown> {
		if (!isDeclaredError(error) || error.operation !== call.operation.address) throw error;
		const { key, inputDigest, expiresAtMs } = run;
		const refusal = recordOfRefusal(call, inputDigest, error);
		// A function makes the transaction return an existing record, not only detect it.
		const record = (): IdempotencyRecord => refusal;
		const outcome = await this.#unit.transaction(call, { key, record, expiresAtMs }, () => {});
		if ('recorded' in outcome) return this.#replay(call, run, outcome.recorded);
		throw error;
	}

	/** Returns the recorded answer, or throws the recorded error. Waits for a saga that has yet to give it. */
	async #replay(call: CallContext, run: CommandRun, recorded: IdempotencyRecord): Promise<unknown> {
		refuseOtherInput(call, recorded.inputDigest, run.inputDigest);
		if (recorded.outcome !== answeredLater) return replay(call, run, recorded);
		if (call.idempotencyKey.startsWith(madeKeys.job)) {
			// A job needs no answer, and a saga goes on by itself.
			const begun = { inputDigest: run.inputDigest, outcome: 'answer', value: undefined };
			if (call.command !== undefined) call.command.isAnsweredBySaga = false;
			return replay(call, run, begun);
		}
		return replay(call, run, await this.laterAnswers.wait(run.key, call));
	}
}

/** The record of an answer, which must match the contract. */
export async function recordOfAnswer(
	call: CallContext,
	inputDigest: string,
	result: unknown,
): Promise<IdempotencyRecord> {
	const { output, address } = call.operation;
	if (isDeclaredError(result)) {
		throw new TypeError(`${address} returned the error '${result.code}': write \`throw\` instead.`);
	}
	if (output === undefined) return { inputDigest, outcome: 'answer', value: undefined };
	const checked = await output.check(result);
	if (checked.issues !== undefined && result === undefined) throw noAnswer(call.operation);
	if (checked.issues !== undefined) {
		throw invalid('FLOTILLA_OUTPUT_INVALID', call.operation, 'The output', checked.issues);
	}
	if (call.command !== undefined) call.command.checkedAnswer = { value: checked.value };
	const value = checkedLength(call, wireForm(output, result, checked.value));
	return { inputDigest, outcome: 'answer', value };
}

/** The record of an error that the contract of the command declares. */
export function recordOfRefusal(
	call: CallContext,
	inputDigest: string,
	error: DeclaredError,
): IdempotencyRecord {
	const failure = failureOf(call, error);
	if (!isDeclaredError(failure)) throw failure;
	return { inputDigest, outcome: error.code, value: checkedLength(call, error.data) };
}

/** Runs the handler. Refuses an answer that contradicts the outcome of its transaction. */
async function runHandler(handler: Handler, input: never, call: CallContext): Promise<unknown> {
	const { command, operation } = call;
	let problem: string;
	try {
		const result = await handler(input, call as never);
		if (command?.transaction !== 'open') return result;
		problem = 'returned an answer, but the outcome of its transaction is unknown';
	} catch (error) {
		const isAnswer = isDeclaredError(error) && error.operation === operation.address;
		if (!isAnswer || command?.transaction === 'none') throw error;
		problem = `threw '${error.code}', but its transaction did not fail`;
	}
	throw new FlotillaError('FLOTILLA_TX_RESULT_MISMATCH', `${operation.address} ${problem}.`, {
		effect: command?.transaction === 'committed' ? 'done' : 'unknown',
		details: { operation: operation.address },
	});
}

function isCancelled(call: CallContext): boolean {
	return call.cancellation.reason !== undefined;
}

/** Waits until a command has ended or is cancelled. */
async function ended({ call: { cancellation }, answer }: InFlightCommand): Promise<void> {
	const end = Promise.withResolvers<void>();
	const resolve = (): void => end.resolve();
	cancellation.subscribe(resolve);
	answer.then(resolve, resolve);
	await end.promise;
	cancellation.unsubscribe(resolve);
}

/** The answer of the leader. Rejects when the leader is cancelled, because its handler may never end. */
async function answerOf(
	{ call: leader, answer }: InFlightCommand,
	call: CallContext,
): Promise<unknown> {
	let stopWaiting: ((reason: FlotillaError) => void) | undefined;
	const cancelled = new Promise<never>((_, reject) => {
		stopWaiting = reject;
		leader.cancellation.subscribe(reject);
	});
	try {
		return await Promise.race([answer, cancelled]);
	} finally {
		if (stopWaiting !== undefined) leader.cancellation.unsubscribe(stopWaiting);
		// The command has the same effect as the leader, even if the answer is an error.
		if (!isCancelled(leader) && call.command !== undefined && leader.command !== undefined) {
			call.command.transaction = leader.command.transaction;
			call.command.effectsElsewhere += leader.command.effectsElsewhere;
			call.command.isReplayed = leader.command.isReplayed;
		}
	}
}

/** Returns the answer, or throws the error, of an earlier run. */
function replay(call: CallContext, run: CommandRun, recorded: IdempotencyRecord): unknown {
	refuseOtherInput(call, recorded.inputDigest, run.inputDigest);
	if (recorded.outcome === signedIn) {
		throw unauthenticated(call, 'The command was sent with a token before, and now without one.');
	}
	if (recorded.outcome === ofUnknownTenant) throw unknownTenant(call);
	if (recorded.outcome === compensated) {
		const message = `${call.operation.address} was compensated: ${recorded.value}`;
		const details = { operation: call.operation.address };
		throw new FlotillaError('FLOTILLA_SAGA_COMPENSATED', message, { effect: 'none', details });
	}
	if (recorded.outcome === wasErased) {
		const { address } = call.operation;
		const message = `${address} has answered this command before. The answer was erased with the data of a person.`;
		const effect = recorded.value === 'done' ? 'done' : 'none';
		throw new FlotillaError('FLOTILLA_ANSWER_ERASED', message, {
			effect,
			details: { operation: address },
		});
	}
	const isAnswer = recorded.outcome === 'answer';
	if (call.command !== undefined) {
		call.command.checkedAnswer = undefined;
		call.command.transaction = isAnswer ? 'committed' : 'none';
		call.command.isReplayed = true;
	}
	if (isAnswer) return recorded.value;
	throw new DeclaredError(call.operation.address, recorded.outcome, recorded.value);
}

function refuseOtherInput(call: CallContext, before: string, now: string): void {
	if (before === now) return;
	const { address } = call.operation;
	throw new FlotillaError(
		'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
		`The idempotency key '${call.idempotencyKey}' was already used for ${address} with another input.`,
		{ details: { operation: address } },
	);
}

/** Running the command could repeat it, and replaying the response could show it to another tenant. */
function unknownTenant({ idempotencyKey, operation: { address } }: CallContext): FlotillaError {
	const message =
		`${address} did not run now: this user sent it with the idempotency key '${idempotencyKey}' to an earlier ` +
		'release of Flotilla, which did not record the tenant. Check whether it took effect in this tenant.';
	const details = { operation: address };
	return new FlotillaError('FLOTILLA_IDEMPOTENCY_KEY_REUSED', message, {
		effect: 'unknown',
		details,
	});
}

/** Refuses a caller that cannot prove to be that of an earlier try, which may have taken effect. */
function unauthenticated({ operation }: CallContext, message: string): FlotillaError {
	const details = { operation: operation.address };
	return new FlotillaError('FLOTILLA_UNAUTHENTICATED', message, { effect: 'unknown', details });
}

function sameAnswer(call: CallContext, result: unknown): unknown {
	const { command, operation } = call;
	if (operation.output === undefined || sameJson(result, command?.result)) return result;
	throw new FlotillaError(
		'FLOTILLA_TX_RESULT_MISMATCH',
		`${operation.address} returned something other than the result of its transaction.`,
		{ details: { operation: operation.address } },
	);
}

/** For `await tx(…); return answer`: the answer has to commit together with the effect. */
function noAnswer({ address }: Operation): FlotillaError {
	const message =
		`The transaction of ${address} returned nothing, but the command has an output: ` +
		'return the answer from the function that `tx` gets, and write `return tx(…)`. Nothing was changed.';
	const details = { operation: address };
	return new FlotillaError('FLOTILLA_TX_RESULT_MISMATCH', message, { effect: 'none', details });
}

function checkedLength(call: CallContext, result: unknown): unknown {
	const length = JSON.stringify(result)?.length ?? 0;
	if (length <= formatLimits.responseLength) return result;
	throw new FlotillaError(
		'FLOTILLA_OUTPUT_INVALID',
		`The answer of ${call.operation.address} has ${length} characters; the limit is ${formatLimits.responseLength}.`,
		{ effect: 'none', details: { operation: call.operation.address } },
	);
}
