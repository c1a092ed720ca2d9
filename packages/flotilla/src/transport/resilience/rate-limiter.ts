import { transportLimits } from '../limits.ts';

/** How often something may happen. */
export interface Rate {
	/** The number of times in a period, 1 or more; all of them may come at once. */
	readonly count: number;
	readonly periodMs: number;
}

/**
 * Limits a rate for each key by the generic cell rate algorithm (GCRA): one number for each key, and no
 * timer. After `count` requests at once, one more is allowed each `periodMs / count`.
 *
 * It remembers a bounded number of keys. Beyond it, the key that was used least recently starts afresh.
 */
export class RateLimiter {
	readonly #intervalMs: number;
	readonly #toleranceMs: number;
	readonly #keysMax: number;
	/** When each key would be unused again. The least recently used first. */
	readonly #freeAtMs = new Map<string, number>();

	constructor({ count, periodMs }: Rate, keysMax: number = transportLimits.rateLimitedKeys) {
		this.#intervalMs = periodMs / count;
		this.#toleranceMs = periodMs - this.#intervalMs;
		this.#keysMax = keysMax;
	}

	/**
	 * Uses the key once if its rate allows that.
	 *
	 * @param nowMs The monotonic clock.
	 * @returns The milliseconds until the rate allows it; 0 when it was used.
	 */
	take(key: string, nowMs: number): number {
		const freeAtMs = Math.max(this.#freeAtMs.get(key) ?? 0, nowMs);
		const waitMs = freeAtMs - nowMs - this.#toleranceMs;
		// Less than a microsecond is a rounding error.
		if (waitMs > 0.001) return waitMs;
		this.#freeAtMs.delete(key);
		if (this.#freeAtMs.size >= this.#keysMax) {
			const [oldest] = this.#freeAtMs.keys();
			if (oldest !== undefined) this.#freeAtMs.delete(oldest);
		}
		this.#freeAtMs.set(key, freeAtMs + this.#intervalMs);
		return 0;
	}

	/** The milliseconds until the key would be unused again; 0 when it is. */
	usedMs(key: string, nowMs: number): number {
		return Math.max(0, (this.#freeAtMs.get(key) ?? 0) - nowMs);
	}
}
