import { transportLimits } from '../limits.ts';

/** The shortest memory, and its factors after a slow response and after a usual one. */
const MEMORY_LEAST_MS = 30;
const AFTER_LATE = 6;
const AFTER_USUAL = 0.97;

/**
 * The recent latency of an instance: an average whose older parts fade, but which follows a rise at once.
 *
 * The more often responses are slow, the more slowly it decays. Every instance stalls now and then; with one long memory
 * for all, those moments would make the healthy ones look as slow as one that is.
 *
 * @see Finagle's "Peak EWMA" load metric.
 */
export class RecentLatency {
	#averageMs = 0;
	#atMs = 0;
	#memoryMs = MEMORY_LEAST_MS;

	record(latencyMs: number, nowMs: number): void {
		const weight = this.#fade(nowMs);
		const fadedMs = this.#averageMs * weight;
		this.#averageMs = latencyMs > fadedMs ? latencyMs : fadedMs + latencyMs * (1 - weight);
		// Differences below a millisecond are chance.
		const isLate = latencyMs > 2 * fadedMs + 1;
		const memoryMs = this.#memoryMs * (isLate ? AFTER_LATE : AFTER_USUAL);
		this.#memoryMs = Math.min(Math.max(memoryMs, MEMORY_LEAST_MS), transportLimits.latencyDecayMs);
		this.#atMs = nowMs;
	}

	/** Returns the average in milliseconds; 0 before the first call. It falls while no calls come. */
	at(nowMs: number): number {
		return this.#averageMs * this.#fade(nowMs);
	}

	#fade(nowMs: number): number {
		return Math.exp((this.#atMs - nowMs) / this.#memoryMs);
	}
}
