import { transportLimits } from '../limits.ts';
import { RecentCounts } from './recent-counts.ts';

/**
 * Keeps retries a small part of the calls to a service: a service that fails under its load would otherwise
 * get a multiple of it.
 *
 * @see "Site Reliability Engineering", 2016, chapter 21, "Per-client retry budget".
 */
export class RetryBudget {
	readonly #calls = new RecentCounts(transportLimits.retryBudgetWindowMs);

	/** Records a call, which is no retry. */
	called(nowMs: number): void {
		this.#calls.add(nowMs, false);
	}

	/**
	 * Takes a retry from the budget, if there is one left. Take it before the delay that precedes the retry:
	 * retries that wait count too, because they will all come.
	 */
	take(nowMs: number): boolean {
		return this.#takeWithin(1, nowMs);
	}

	/** Like `take`, but leaves half of the budget: an overload must not use up the retries that a crash needs. */
	takeSpare(nowMs: number): boolean {
		return this.#takeWithin(0.5, nowMs);
	}

	#takeWithin(part: number, nowMs: number): boolean {
		const { all, marked: retries } = this.#calls.at(nowMs);
		const share = (all - retries) * transportLimits.retryBudgetRatio;
		if (retries >= part * Math.max(transportLimits.retryBudgetMin, share)) return false;
		this.#calls.add(nowMs, true);
		return true;
	}
}
