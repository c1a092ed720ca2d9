import { admissionLimits } from './limits.ts';

const { outcomesMin, outcomeWindowMs } = admissionLimits;

/**
 * Limits the requests of one command that wait for its outcome, by the time that outcomes take. It has no clock.
 *
 * The work behind an outcome queues in other services, where this process cannot see it. But if even the fastest recent outcome
 * is much later than usual, a queue has formed, and the limit falls in proportion. Outcomes that stay away say nothing: commands
 * are still accepted during an outage. If they are late at the lowest limit too, that becomes their usual time.
 *
 * @see https://github.com/Netflix/concurrency-limits, the gradient limit
 */
export class OutcomeLimit {
	readonly #queueMs: number;
	#limit = Infinity;
	#inFlight = 0;
	#usualMs = Infinity;
	#fastestMs = Infinity;
	#windowEndMs = Number.NEGATIVE_INFINITY;

	/** @param queueMs How long an outcome may take beyond twice its usual time. */
	constructor(queueMs: number) {
		this.#queueMs = queueMs;
	}

	/** How many more requests may start; 0 or more. */
	get room(): number {
		return Math.max(0, Math.ceil(this.#limit - this.#inFlight));
	}

	started(): void {
		this.#inFlight++;
	}

	/** @param outcomeMs The time from the result of the command to its outcome; `Infinity` if there was none to wait for, or none came. */
	ended(nowMs: number, outcomeMs: number): void {
		this.#fastestMs = Math.min(this.#fastestMs, outcomeMs);
		if (nowMs >= this.#windowEndMs) this.#adapt(nowMs);
		this.#inFlight--;
	}

	#adapt(nowMs: number): void {
		const fastestMs = this.#fastestMs;
		this.#fastestMs = Infinity;
		this.#usualMs = Math.min(this.#usualMs, fastestMs);
		const targetMs = 2 * this.#usualMs + this.#queueMs;
		this.#windowEndMs = nowMs + outcomeWindowMs;
		if (fastestMs <= targetMs || fastestMs === Infinity) {
			this.#limit = this.#inFlight < this.#limit / 4 ? Infinity : this.#limit * 1.05;
		} else if (this.#limit === outcomesMin) {
			this.#usualMs = fastestMs;
			this.#limit = Infinity;
		} else {
			const fitting = Math.min(this.#limit, this.#inFlight) * (targetMs / fastestMs);
			this.#limit = Math.max(outcomesMin, fitting);
			// The new limit shows only in the outcomes of later requests.
			this.#windowEndMs = nowMs + 2 * fastestMs;
		}
	}
}
