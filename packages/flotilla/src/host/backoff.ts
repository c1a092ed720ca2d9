/**
 * Exponential backoff: `initialMs` after the first failure, and twice as long after each further
 * one, up to `maxMs`. Callers that may fail together multiply it by a random number (jitter).
 *
 * @param failures The number of consecutive failures, from 1.
 */
export function backoffMs(failures: number, initialMs: number, maxMs: number): number {
	// Without a bound on the exponent, an initial delay of 0 would meet Infinity.
	return Math.min(initialMs * 2 ** Math.min(failures - 1, 40), maxMs);
}
