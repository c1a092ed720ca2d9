import type { Priority } from '../../context/context.ts';

/**
 * Bounds the calls to one service, so that a slow service cannot take all of the caller's resources. Calls
 * beyond the bound are rejected at once: a queue would only hide the overload.
 *
 * @see Nygard, "Release It!", second edition, 2018, "Bulkheads".
 */
export class Bulkhead {
	readonly #concurrency: number;
	#inFlight = 0;

	/** @param concurrency The most calls at once. Background calls may use half of it. */
	constructor(concurrency: number) {
		this.#concurrency = concurrency;
	}

	/** The share of the bound that is in use, 0 to 1. */
	get utilization(): number {
		return this.#inFlight / this.#concurrency;
	}

	/** Whether a call may begin. If so, call `leave` when it has ended. */
	enter(priority: Priority): boolean {
		const most = priority === 'background' ? this.#concurrency / 2 : this.#concurrency;
		if (this.#inFlight >= most) return false;
		this.#inFlight++;
		return true;
	}

	leave(): void {
		this.#inFlight--;
	}
}
