import type { Operation } from '../contract/compile-operations.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { backoffMs } from '../host/backoff.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import type { ClientConnection } from '../transport/client-connection.ts';
import type { CalledService } from '../transport/discovery/called-service.ts';
import type { Target } from '../transport/discovery/target.ts';
import { bareMessage } from '../transport/error-body.ts';
import { type CallEnd, isImpatience } from '../transport/resilience/circuit-breaker.ts';
import type { CallContext } from './call-context.ts';
import type { Deadlines, Expiring } from './deadlines.ts';
import { callLimits } from './limits.ts';
import { madeKeys } from './made-keys.ts';
import { isRetried, mayRetry } from './retry.ts';
import { sleep } from './sleep.ts';

const retryFirstMs = 20;

/** Receives the outcome of an attempt, exactly once. Neither function throws. */
export interface AttemptOutcome<T> {
	succeeded(response: T): void;
	failed(error: unknown): void;
}

/** Sends the request of one attempt. It throws only if it has sent nothing, and then reports no outcome. */
export type SendAttempt<T> = (
	connection: ClientConnection,
	call: CallContext,
	outcome: AttemptOutcome<T>,
) => void;

/** The parts that all calls of one operation share. */
export interface RemoteOperation<T> {
	readonly host: Host;
	readonly limits: Limits;
	readonly deadlines: Deadlines;
	readonly service: CalledService;
	readonly send: SendAttempt<T>;
}

/** A failed attempt. It has no target if none could be chosen. */
interface Failed {
	readonly target: Target | undefined;
	readonly error: FlotillaError;
}

/**
 * Calls an operation in other processes until an instance responds, within the bounds for that service: a
 * bulkhead, a retry budget, and a circuit breaker for each instance. All attempts share one idempotency key.
 *
 * Rejects with the error of the last attempt, with the effect of all; with `FLOTILLA_OVERLOADED` without one.
 */
export function untilResponse<T>(remote: RemoteOperation<T>, call: CallContext): Promise<T> {
	return new Promise((resolve, reject) => new Attempts(remote, call, resolve, reject).begin());
}

/**
 * The attempts of one call. Callbacks drive it, and its silence is an entry in the wheel of deadlines, so a first
 * attempt that succeeds needs no further promise and no timer.
 */
class Attempts<T> implements Expiring {
	/** The time at which the attempts in flight count as silent. */
	deadlineMs = Number.POSITIVE_INFINITY;
	slot = -1;
	after: Expiring | undefined = undefined;
	before: Expiring | undefined = undefined;
	readonly #remote: RemoteOperation<T>;
	readonly #call: CallContext;
	readonly #resolve: (response: T) => void;
	readonly #reject: (error: unknown) => void;
	/** The first attempt or the latest retry, and its hedges. */
	#parallel: readonly Attempt<T>[] = none;
	#running = 0;
	#failed: readonly Failed[] = none;
	#isInBulkhead = false;
	#isSettled = false;

	constructor(
		remote: RemoteOperation<T>,
		call: CallContext,
		resolve: (response: T) => void,
		reject: (error: unknown) => void,
	) {
		this.#remote = remote;
		this.#call = call;
		this.#resolve = resolve;
		this.#reject = reject;
	}

	begin(): void {
		const { service, host } = this.#remote;
		this.#isInBulkhead = service.bulkhead.enter(this.#call.priority);
		if (!this.#isInBulkhead) throw overloaded(this.#call.operation, service);
		const nowMs = this.#nowMs();
		service.budget.called(nowMs);
		host.onState?.('call.sent');
		this.#choose(nowMs);
	}

	#choose(nowMs: number, avoid?: Target): void {
		let chosen: Target | Promise<Target>;
		try {
			chosen = this.#remote.service.choose(avoid);
		} catch (error) {
			this.#retryOrFail(undefined, error);
			return;
		}
		// Begin at once: the next choice must see this call, or a burst would all go to one instance, or all probe it.
		if (chosen instanceof Promise) this.#sendWhenConnected(chosen);
		else this.#sendUnlessCancelled(chosen, nowMs);
	}

	#sendWhenConnected(connecting: Promise<Target>): void {
		connecting.then(
			(target) => this.#sendUnlessCancelled(target, this.#nowMs()),
			(error) => this.#retryOrFail(undefined, error),
		);
	}

	/** The caller may have cancelled during a backoff, or while the connection was opened. */
	#sendUnlessCancelled(target: Target, nowMs: number): void {
		const { reason } = this.#call.cancellation;
		if (reason === undefined) this.#send(target, nowMs);
		else this.#retryOrFail(target, reason);
	}

	#send(target: Target, nowMs: number): void {
		const { connection } = target;
		if (connection === undefined) {
			this.#afterFailure(target, justStopped(this.#call.operation));
			return;
		}
		const attempt = new Attempt(this, target, nowMs);
		this.#parallel = this.#parallel === none ? [attempt] : [...this.#parallel, attempt];
		this.#running++;
		this.#watchSilence(nowMs);
		this.#call.command?.on('begin');
		try {
			this.#remote.send(connection, this.#call, attempt);
		} catch (error) {
			attempt.failed(error);
		}
	}

	/** The wait doubles with each hedge. */
	#watchSilence(nowMs: number): void {
		const { service, limits, deadlines } = this.#remote;
		const silentMs = silentMsOf(service, this.#call, limits);
		if (silentMs === undefined) return;
		this.deadlineMs = nowMs + silentMs * 2 ** (this.#parallel.length - 1);
		deadlines.add(this);
	}

	/** The attempts in flight have been silent for the time that `silentMsOf` allows. */
	expire(why: 'deadline' | 'closing'): void {
		if (why === 'closing') return;
		if (this.#call.operation.streaming) this.#stopCounting();
		else this.#hedge();
	}

	/**
	 * Sends the call to one more instance, if the budget allows it. The first response wins. Further hedges may follow,
	 * because several instances may have lost power at once.
	 */
	#hedge(): void {
		const { service, host } = this.#remote;
		const nowMs = this.#nowMs();
		const other = service.connectedBeside(new Set(this.#parallel.map(({ target }) => target)));
		if (other === undefined || !service.budget.take(nowMs)) return;
		host.onState?.('call.hedged');
		this.#send(other, nowMs);
	}

	/**
	 * A streaming result may have nothing to say for hours. So it soon stops counting as a call in progress, which would
	 * fill the bulkhead, make its instance look slow, or be the probe of a circuit breaker for all that time.
	 */
	#stopCounting(): void {
		this.#leaveBulkhead();
		for (const attempt of this.#parallel) attempt.record('cancelled', this.#nowMs());
	}

	succeeded(attempt: Attempt<T>, response: T): void {
		attempt.record('succeeded', this.#nowMs());
		if (this.#isSettled) return;
		this.#settle();
		this.#call.command?.adopt('done');
		this.#resolve(response);
	}

	failed(attempt: Attempt<T>, error: unknown): void {
		const nowMs = this.#nowMs();
		const end = endOf(this.#call.operation, error, nowMs - attempt.beganMs, this.#remote.limits);
		attempt.record(end, nowMs, isFlotillaError(error) ? error : undefined);
		this.#running--;
		this.#afterFailure(attempt.target, error);
	}

	#afterFailure(target: Target, error: unknown): void {
		const awaitsOthers = this.#running > 0 && isFlotillaError(error) && isRetried(error.code);
		if (!this.#isSettled && !awaitsOthers) this.#retryOrFail(target, error);
	}

	#retryOrFail(target: Target | undefined, error: unknown): void {
		const call = this.#call;
		const { host, limits, deadlines } = this.#remote;
		if (!isFlotillaError(error)) {
			call.command?.adopt('none');
			this.#fail(error);
			return;
		}
		const failed = [...this.#failed, { target, error }];
		this.#failed = failed;
		this.#parallel = none;
		deadlines.remove(this);
		const waitMs =
			host.random.next() * backoffMs(failed.length, retryFirstMs, limits.callBackoffMaxMs);
		const again = this.#takeRetry(error, waitMs);
		if (error.effect === 'unknown') host.onState?.(again ? 'call.repeated' : 'call.given-up');
		if (!again) {
			this.#fail(finalError(call, error, failed));
			return;
		}
		const avoid = failed.findLast((one) => one.target)?.target;
		void sleep(host.clock, waitMs, call.cancellation).then(() =>
			this.#choose(this.#nowMs(), avoid),
		);
	}

	/** Whether another attempt may follow after `waitMs`. If so, takes it from the budget. */
	#takeRetry(error: FlotillaError, waitMs: number): boolean {
		const call = this.#call;
		const { limits, service } = this.#remote;
		return (
			// A participant that may have prepared its changes must not do it again.
			(call.branch === undefined || error.effect === 'none') &&
			!isInterruptedJob(call, error) &&
			mayRetry({
				code: error.code,
				attempts: this.#failed.length,
				attemptsMax: limits.callAttempts,
				waitMs,
				hasResponse: false,
				remainingMs: call.cancellation.reason === undefined ? call.remainingMs : 0,
				isNested: isNested(call.operation, error),
			}) &&
			service.budget.take(this.#nowMs())
		);
	}

	#fail(error: unknown): void {
		this.#settle();
		this.#reject(error);
	}

	#settle(): void {
		this.#isSettled = true;
		this.#remote.deadlines.remove(this);
		this.#leaveBulkhead();
	}

	#leaveBulkhead(): void {
		if (this.#isInBulkhead) this.#remote.service.bulkhead.leave();
		this.#isInBulkhead = false;
	}

	#nowMs(): number {
		return this.#remote.host.clock.monotonicMs();
	}
}

const none: readonly never[] = [];

/** One request to one instance, which counts in the record of that instance until it ends. */
class Attempt<T> implements AttemptOutcome<T> {
	readonly target: Target;
	readonly beganMs: number;
	readonly #attempts: Attempts<T>;
	#end: ReturnType<Target['begin']> | undefined;

	constructor(attempts: Attempts<T>, target: Target, nowMs: number) {
		this.#attempts = attempts;
		this.target = target;
		this.beganMs = nowMs;
		this.#end = target.begin(nowMs);
	}

	succeeded(response: T): void {
		this.#attempts.succeeded(this, response);
	}

	failed(error: unknown): void {
		this.#attempts.failed(this, error);
	}

	/** Records the end for the breaker and the latency of the instance. Only the first end counts. */
	record(end: CallEnd, nowMs: number, error?: FlotillaError): void {
		this.#end?.(end, nowMs, error);
		this.#end = undefined;
	}
}

/** How long an attempt may be silent before `Attempts.expire` acts; `undefined` for any time. */
function silentMsOf(
	{ policy }: CalledService,
	{ operation, branch, job }: CallContext,
	limits: Limits,
): number | undefined {
	if (operation.streaming) return callLimits.quietStreamMs;
	if (branch !== undefined || job !== undefined) return undefined;
	return policy.attemptTimeoutMs ?? (operation.kind === 'query' ? limits.queryHedgeMs : undefined);
}

/** The errors that count against an instance. All others are normal responses. */
const failures: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
	'FLOTILLA_UNAVAILABLE',
	'FLOTILLA_CONNECTION_LOST',
	'FLOTILLA_DEADLINE_EXCEEDED',
]);

function endOf(operation: Operation, error: unknown, tookMs: number, limits: Limits): CallEnd {
	if (!isFlotillaError(error) || isNested(operation, error)) return 'succeeded';
	if (error.code === 'FLOTILLA_CANCELLED') return 'cancelled';
	const { timeoutMs = limits.callTimeoutMs } = operation;
	if (isImpatience(error.code, tookMs, timeoutMs)) return 'cancelled';
	return failures.has(error.code) ? 'failed' : 'succeeded';
}

/** A job has its own retries, which count crashes. One that has killed an instance must not kill the next one at once. */
function isInterruptedJob(call: CallContext, { details }: FlotillaError): boolean {
	if (details.interrupted !== call.operation.address || call.command === undefined) return false;
	return call.idempotencyKey.startsWith(madeKeys.job);
}

/** Whether the error comes from another operation, which this one called. */
function isNested({ address }: Operation, { details }: FlotillaError): boolean {
	return details.operation !== undefined && details.operation !== address;
}

function justStopped({ service }: Operation): FlotillaError {
	return new FlotillaError('FLOTILLA_UNAVAILABLE', `The instance of ${service} has just stopped.`);
}

function overloaded({ address }: Operation, { policy }: CalledService): FlotillaError {
	const message = `${address} was not called: this process has ${policy.concurrency} calls in flight to its service (limit 'callsPerService', or its entry in 'policies').`;
	return new FlotillaError('FLOTILLA_OVERLOADED', message, { details: { operation: address } });
}

/** The final error after all attempts. The pipeline passes it on unchanged. */
function finalError(
	{ operation, command }: CallContext,
	last: FlotillaError,
	failed: readonly Failed[],
): FlotillaError {
	const isUncertain = failed.some(({ error }) => error.effect !== 'none');
	const effect = isUncertain && last.effect === 'none' ? 'unknown' : last.effect;
	command?.adopt(effect);
	const asked = isRetried(last.code) && !isNested(operation, last) ? describeAsked(failed) : '';
	if (last.details.operation === operation.address && last.effect === effect && asked === '')
		return last;
	const details = { ...last.details, operation: operation.address };
	return new FlotillaError(last.code, bareMessage(last) + asked, { effect, details, cause: last });
}

/** A sentence that names the instances and why each failed; empty if none was asked. */
function describeAsked(failed: readonly Failed[]): string {
	const asked = failed.flatMap(({ target, error }) =>
		target ? `${target.address} with ${error.code}` : [],
	);
	return asked.length === 0 ? '' : ` Attempts failed at ${[...new Set(asked)].join(', ')}.`;
}
