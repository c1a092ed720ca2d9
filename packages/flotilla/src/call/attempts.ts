import type { Operation } from '../contract/compile-operations.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { backoffMs } from '../host/backoff.ts';
import type { Timer } from '../host/clock.ts';
import type { Host } from '../host/host.ts';
import type { Limits } from '../limits.ts';
import type { ClientConnection } from '../transport/client-connection.ts';
import type { CalledService } from '../transport/discovery/called-service.ts';
import type { Instances } from '../transport/discovery/instances.ts';
import type { Target } from '../transport/discovery/target.ts';
import { bareMessage } from '../transport/error-body.ts';
import { type CallEnd, isImpatience } from '../transport/resilience/circuit-breaker.ts';
import type { CallContext } from './call-context.ts';
import { callLimits } from './limits.ts';
import { madeKeys } from './made-keys.ts';
import { isRetried, mayRetry } from './retry.ts';
import { sleep } from './sleep.ts';

const retryFirstMs = 20;
const always = (): boolean => true;

/** Sends a request to an instance, and resolves with its response. */
export type Attempt<T> = (connection: ClientConnection) => Promise<T>;

/** A failed attempt. It has no target if none could be chosen. */
interface Failed {
	readonly target: Target | undefined;
	readonly error: FlotillaError;
}

/**
 * Calls an operation in other processes until an instance responds, within the bounds for that service: a
 * bulkhead, a retry budget, and a circuit breaker for each instance. All attempts share one idempotency key.
 */
export class Attempts {
	readonly #host: Host;
	readonly #operation: Operation;
	readonly #service: CalledService;
	readonly #limits: Limits;

	constructor(host: Host, instances: Instances, operation: Operation) {
		this.#host = host;
		this.#operation = operation;
		this.#limits = instances.limits;
		this.#service = instances.service(`${operation.service}@${operation.version}`);
	}

	/** @throws The error of the last attempt, with the effect of all; `FLOTILLA_OVERLOADED` without one. */
	async untilResponse<T>(call: CallContext, attempt: Attempt<T>): Promise<T> {
		const service = this.#service;
		if (!service.bulkhead.enter(call.priority)) throw overloaded(this.#operation, service);
		service.budget.called(this.#nowMs());
		this.#host.onState?.('call.sent');
		const failed: Failed[] = [];
		const isHeld = this.#releaseWhenQuiet(() => service.bulkhead.leave());
		try {
			for (;;) {
				let target: Target | undefined;
				try {
					const chosen = service.choose(failed.findLast((one) => one.target)?.target);
					// Begin at once: the next choice must see this call, or a burst would all go to one instance, or all probe it.
					target = chosen instanceof Promise ? await chosen : chosen;
					return await this.#firstResponse(call, target, attempt);
				} catch (error) {
					await this.#beforeRetry(call, failed, target, error);
				}
			}
		} finally {
			if (isHeld()) service.bulkhead.leave();
		}
	}

	/** Adds an attempt to the failed ones, and waits for the next one. Throws if there is none. */
	#beforeRetry(
		call: CallContext,
		failed: Failed[],
		target: Target | undefined,
		error: unknown,
	): Promise<void> {
		if (!isFlotillaError(error)) {
			call.command?.adopt('none');
			throw error;
		}
		const attempts = failed.push({ target, error });
		const waitMs =
			this.#host.random.next() * backoffMs(attempts, retryFirstMs, this.#limits.callBackoffMaxMs);
		const again =
			// A participant that may have prepared its changes must not do it again.
			(call.branch === undefined || error.effect === 'none') &&
			!isInterruptedJob(call, error) &&
			mayRetry({
				code: error.code,
				attempts,
				attemptsMax: this.#limits.callAttempts,
				waitMs,
				hasResponse: false,
				remainingMs: call.cancellation.reason === undefined ? call.remainingMs : 0,
				isNested: isNested(this.#operation, error),
			}) &&
			this.#service.budget.take(this.#nowMs());
		if (error.effect === 'unknown') this.#host.onState?.(again ? 'call.repeated' : 'call.given-up');
		if (!again) throw finalError(call, error, failed);
		return sleep(this.#host.clock, waitMs, call.cancellation);
	}

	/**
	 * Hedges a call that gets no response: sends it to more instances, with exponential backoff, because several may have lost power
	 * at once. The first response wins.
	 */
	#firstResponse<T>(call: CallContext, target: Target, attempt: Attempt<T>): Promise<T> {
		// The caller may have cancelled while the connection was opened.
		if (call.cancellation.reason !== undefined) throw call.cancellation.reason;
		const silentMs = silentMsOf(this.#service, call, this.#limits);
		if (silentMs === undefined) return this.#attemptAt(target, attempt);
		return new Promise((resolve, reject) => {
			const asked: Target[] = [];
			let running = 0;
			const ask = (one: Target): void => {
				asked.push(one);
				running++;
				this.#attemptAt(one, attempt).then(
					(result) => {
						timer.cancel();
						resolve(result);
					},
					(error) => {
						running--;
						if (running > 0 && isFlotillaError(error) && isRetried(error.code)) return;
						timer.cancel();
						reject(error);
					},
				);
			};
			const askAnotherIn = (ms: number): Timer =>
				this.#host.clock.setTimer(ms, () => {
					const other = this.#another(asked);
					if (other === undefined) return;
					this.#host.onState?.('call.hedged');
					ask(other);
					timer = askAnotherIn(2 * ms);
				});
			let timer = askAnotherIn(silentMs);
			ask(target);
		});
	}

	/** Another connected instance, if the budget allows one more attempt. */
	#another(asked: readonly Target[]): Target | undefined {
		const service = this.#service;
		const other = service.connectedBeside(new Set(asked));
		return other !== undefined && service.budget.take(this.#nowMs()) ? other : undefined;
	}

	async #attemptAt<T>(target: Target, attempt: Attempt<T>): Promise<T> {
		const operation = this.#operation;
		const { connection } = target;
		if (connection === undefined) {
			const message = `The instance of ${operation.service} has just stopped.`;
			throw new FlotillaError('FLOTILLA_UNAVAILABLE', message);
		}
		const beganMs = this.#nowMs();
		const end = target.begin(beganMs);
		const isHeld = this.#releaseWhenQuiet(() => end('cancelled', this.#nowMs()));
		try {
			const result = await attempt(connection);
			if (isHeld()) end('succeeded', this.#nowMs());
			return result;
		} catch (error) {
			if (!isHeld()) throw error;
			const nowMs = this.#nowMs();
			end(
				endOf(operation, error, nowMs - beganMs, this.#limits),
				nowMs,
				isFlotillaError(error) ? error : undefined,
			);
			throw error;
		}
	}

	/**
	 * A streaming result may have nothing to say for hours. So it soon stops counting as a call in progress, which would
	 * fill the bulkhead, make its instance look slow, or be the probe of a circuit breaker for all that time.
	 *
	 * @returns A function for the end of the wait, which says whether `release` has not run.
	 */
	#releaseWhenQuiet(release: () => void): () => boolean {
		if (!this.#operation.streaming) return always;
		let isHeld = true;
		const timer = this.#host.clock.setTimer(callLimits.quietStreamMs, () => {
			isHeld = false;
			release();
		});
		return () => {
			timer.cancel();
			return isHeld;
		};
	}

	#nowMs(): number {
		return this.#host.clock.monotonicMs();
	}
}

/** How long an attempt may be silent before a parallel one starts; `undefined` disables hedging. */
function silentMsOf(
	{ policy }: CalledService,
	{ operation, branch, job }: CallContext,
	limits: Limits,
): number | undefined {
	if (operation.streaming || branch !== undefined || job !== undefined) return undefined;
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
