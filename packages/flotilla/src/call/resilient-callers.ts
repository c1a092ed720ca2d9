import { Cancellation } from '../context/cancellation.ts';
import type { Context } from '../context/context.ts';
import { currentContext } from '../context/current.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import { stringOf } from '../errors/error-text.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { backoffMs } from '../host/backoff.ts';
import type { Host } from '../host/host.ts';
import type { Metrics } from '../telemetry/metrics.ts';
import { BOUND_MAX } from '../transport/discovery/policy.ts';
import { Bulkhead } from '../transport/resilience/bulkhead.ts';
import {
	type CallEnd,
	CircuitBreaker,
	isImpatience,
} from '../transport/resilience/circuit-breaker.ts';
import { RetryBudget } from '../transport/resilience/retry-budget.ts';
import { callLimits } from './limits.ts';
import type { Logger } from './logger.ts';
import type { ResilienceOptions, ResilientCaller } from './resilient.ts';
import { sleep } from './sleep.ts';

/** The maximum delay before the first retry, and before any retry. */
const BACKOFF_FIRST_MS = 200;
const BACKOFF_MAX_MS = 10_000;

interface CallerParts {
	readonly host: Pick<Host, 'clock' | 'random'>;
	readonly log: Logger;
}

/** The resilient callers of a service in this process. */
export class ResilientCallers {
	readonly #parts: CallerParts;
	/** The one that was used last is the last. */
	readonly #callers = new Map<string, ExternalCaller>();

	constructor(parts: CallerParts) {
		this.#parts = parts;
	}

	/** Sets the gauges of all callers of the service together, because their names are not bounded. */
	observe(metrics: Metrics, service: string): void {
		if (this.#callers.size > 0) reportOpenCircuits(metrics, service, [...this.#callers.values()]);
	}

	/** Returns the caller with that name. The options of the first call apply. */
	readonly resilient = (name: string, options: ResilienceOptions = {}): ResilientCaller => {
		const caller = this.#callers.get(name) ?? new ExternalCaller(name, options, this.#parts);
		this.#callers.delete(name);
		this.#callers.set(name, caller);
		const [oldest] = this.#callers.keys();
		if (this.#callers.size > callLimits.resilientTargets) this.#callers.delete(oldest as string);
		return caller;
	};
}

export function reportOpenCircuits(
	metrics: Metrics,
	service: string,
	callers: readonly ExternalCaller[],
): void {
	const open = callers.filter(({ isPaused }) => isPaused);
	const help =
		'External APIs, and names given to `resilient`, whose circuit breaker is not closed.';
	metrics.gauge('flotilla.resilient.open_circuits', help, { service }).value = open.length;
}

/** The rules for one request. The operations of an external API differ in them, but share their breaker and bulkhead. */
interface RequestPolicy extends Required<Omit<ResilienceOptions, 'concurrency'>> {
	/** Whether an error is a valid response, which is neither retried nor counted as a failure. */
	readonly isResponse: (error: unknown) => boolean;
}

export class ExternalCaller implements ResilientCaller {
	readonly #name: string;
	readonly #parts: CallerParts;
	readonly #options: Required<ResilienceOptions> & RequestPolicy;
	readonly #bulkhead: Bulkhead;
	readonly #breaker = new CircuitBreaker();
	readonly #budget = new RetryBudget();
	/** Signals to callers of this service that none of its instances is at fault, so they neither retry nor eject one. */
	readonly #details: { readonly operation: string };
	/** The last failure that the circuit breaker has counted. */
	#failure: unknown;

	constructor(name: string, options: ResilienceOptions, parts: CallerParts) {
		const { concurrency = 100, attemptTimeoutMs = 10_000, retries = 0 } = options;
		checkWhole(name, 'concurrency', concurrency, 1);
		checkWhole(name, 'attemptTimeoutMs', attemptTimeoutMs, 1);
		checkWhole(name, 'retries', retries, 0);
		this.#name = name;
		this.#details = { operation: name };
		this.#parts = parts;
		this.#options = { concurrency, attemptTimeoutMs, retries, isResponse: isDeclaredError };
		this.#bulkhead = new Bulkhead(concurrency);
	}

	get isPaused(): boolean {
		return this.#breaker.state !== 'closed';
	}

	async run<T>(
		work: (signal: AbortSignal) => Promise<T> | T,
		policy: RequestPolicy = this.#options,
	): Promise<T> {
		const context = currentContext();
		if (!this.#bulkhead.enter(context?.priority ?? 'normal')) {
			const message = `'${this.#name}' was not called: ${this.#options.concurrency} requests to it are in progress already.`;
			throw new FlotillaError('FLOTILLA_OVERLOADED', message, { details: this.#details });
		}
		try {
			for (let attempts = 1; ; attempts++) {
				if (context?.cancellation.reason !== undefined) throw context.cancellation.reason;
				const beganMs = this.#nowMs();
				if (attempts === 1) this.#budget.called(beganMs);
				if (!this.#breaker.allows(beganMs)) throw this.#rejection(attempts);
				const period = this.#breaker.begin(beganMs);
				const attempt = new Cancellation();
				try {
					const result = await this.#attempt(work, attempt, context?.cancellation, policy);
					this.#breaker.end(period, 'succeeded', this.#nowMs());
					return result;
				} catch (error) {
					const tookMs = this.#nowMs() - beganMs;
					this.#failed(period, endOf(error, attempt, tookMs, policy), error);
					await this.#beforeRetry(error, attempts, context, policy);
				}
			}
		} finally {
			this.#bulkhead.leave();
		}
	}

	/** Waits for the next attempt. Throws the error if there is none. */
	#beforeRetry(
		error: unknown,
		attempts: number,
		context: Context | undefined,
		policy: RequestPolicy,
	): Promise<void> {
		const { clock, random } = this.#parts.host;
		const askedMs = isFlotillaError(error, 'FLOTILLA_EXTERNAL_FAILED')
			? Number(error.details.retryAfterMs ?? 0)
			: 0;
		const waitMs = askedMs + random.next() * backoffMs(attempts, BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
		const remainingMs = (context?.deadlineMs ?? Number.POSITIVE_INFINITY) - this.#nowMs();
		const isLast =
			attempts > policy.retries || policy.isResponse(error) || askedMs > BACKOFF_MAX_MS;
		const isLeft = context?.cancellation.reason !== undefined || waitMs >= remainingMs;
		if (isLast || isLeft || !this.#budget.take(this.#nowMs())) throw error;
		return sleep(clock, waitMs, context?.cancellation);
	}

	/** Runs `work` once, until it settles, its time is over, or the caller stops waiting. */
	#attempt<T>(
		work: (signal: AbortSignal) => Promise<T> | T,
		attempt: Cancellation,
		caller: Cancellation | undefined,
		{ attemptTimeoutMs }: RequestPolicy,
	): Promise<T> {
		return new Promise((resolve, reject) => {
			const release = (): void => {
				timer.cancel();
				caller?.unsubscribe(cancel);
			};
			const fail = (error: unknown): void => {
				release();
				reject(error);
			};
			const cancel = (reason: FlotillaError): void => {
				attempt.cancel(reason);
				fail(reason);
			};
			const timer = this.#parts.host.clock.setTimer(attemptTimeoutMs, () => {
				const message = `'${this.#name}' did not respond within ${attemptTimeoutMs} ms.`;
				const options = { effect: 'unknown', details: this.#details } as const;
				cancel(new FlotillaError('FLOTILLA_DEADLINE_EXCEEDED', message, options));
			});
			caller?.subscribe(cancel);
			Promise.try(work, attempt.signal).then((result) => {
				release();
				resolve(result);
			}, fail);
		});
	}

	#failed(period: number, end: CallEnd, error: unknown): void {
		const before = this.#breaker.state;
		if (end === 'failed') this.#failure = error;
		this.#breaker.end(period, end, this.#nowMs());
		if (before !== 'closed' || this.#breaker.state !== 'open') return;
		const fields = { name: this.#name, error: stringOf(error) };
		this.#parts.log.warn('requests to the outside are paused, because half of them failed', fields);
	}

	/** The error while the circuit breaker is open. A request that has made an attempt keeps the error of that. */
	#rejection(attempts: number): unknown {
		if (attempts > 1) return this.#failure;
		const message = `'${this.#name}' was not called: half of the last requests to it failed, so it is spared for some seconds.`;
		const options = { details: this.#details, cause: this.#failure };
		return new FlotillaError('FLOTILLA_UNAVAILABLE', message, options);
	}

	#nowMs(): number {
		return this.#parts.host.clock.monotonicMs();
	}
}

/** Records the outcome of an attempt. An attempt that outlasts the deadline of its caller also counts as a failure. */
function endOf(
	error: unknown,
	{ reason }: Cancellation,
	tookMs: number,
	{ attemptTimeoutMs, isResponse }: RequestPolicy,
): CallEnd {
	if (isResponse(error)) return 'succeeded';
	if (reason !== undefined && isImpatience(reason.code, tookMs, attemptTimeoutMs))
		return 'cancelled';
	return reason === undefined || reason.code === 'FLOTILLA_DEADLINE_EXCEEDED'
		? 'failed'
		: 'cancelled';
}

function checkWhole(name: string, option: string, value: number, least: number): void {
	if (Number.isSafeInteger(value) && value >= least && value <= BOUND_MAX) return;
	throw new TypeError(
		`'${option}' of resilient('${name}') is ${value}, but must be a whole number from ${least} to ${BOUND_MAX}.`,
	);
}
