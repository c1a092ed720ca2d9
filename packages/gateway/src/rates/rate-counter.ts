import type { Clock } from 'flotilla/engine';
import { RateLimiter } from 'flotilla/internal';
import type { CountedRate } from './request-rate.ts';

/** The state of a rate after a client tried to use it once. */
export interface RateUse {
	/** The time until the rate allows it; 0 when it was used. */
	readonly waitMs: number;
	/** The time until the client has its whole rate again. */
	readonly usedMs: number;
}

/** Counts how often clients use rates. */
export interface RateCounter {
	/** Uses a rate once if it allows that. */
	take(rate: CountedRate, client: string): RateUse | Promise<RateUse>;
	close(): Promise<void>;
}

/** Counts in the memory of this process. */
export class LocalRateCounter implements RateCounter {
	readonly #clock: Clock;
	/** By the name of the rate, which outlasts a changed configuration. */
	readonly #limiters = new Map<string, { rate: CountedRate; limiter: RateLimiter }>();

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	take(rate: CountedRate, client: string): RateUse {
		let known = this.#limiters.get(rate.name);
		if (known?.rate.count !== rate.count || known.rate.periodMs !== rate.periodMs) {
			known = { rate, limiter: new RateLimiter(rate) };
			this.#limiters.set(rate.name, known);
		}
		const { limiter } = known;
		const nowMs = this.#clock.monotonicMs();
		const waitMs = withoutError(limiter.take(client, nowMs));
		return { waitMs, usedMs: withoutError(limiter.usedMs(client, nowMs)) };
	}

	async close(): Promise<void> {}
}

/** Rounds to microseconds, so that a rounding error cannot become another second for the client. */
function withoutError(ms: number): number {
	return Math.round(ms * 1_000) / 1_000;
}
