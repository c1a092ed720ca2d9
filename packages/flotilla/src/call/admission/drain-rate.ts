import { admissionLimits } from './limits.ts';

/** Measures how fast a queue drains. Time in which it is empty does not count, and older time counts less. */
export class DrainRate {
	#busyMs = 0;
	#served = 0;
	#isBusy = false;
	#sinceMs = 0;

	/** Call it after each change of the queue. @param served The items that have just left it to be served. */
	record(nowMs: number, length: number, served: number): void {
		if (this.#isBusy) {
			const elapsedMs = nowMs - this.#sinceMs;
			const kept = Math.exp(-elapsedMs / admissionLimits.rateWindowMs);
			this.#busyMs = this.#busyMs * kept + admissionLimits.rateWindowMs * (1 - kept);
			this.#served *= kept;
		}
		this.#served += served;
		this.#isBusy = length > 0;
		this.#sinceMs = nowMs;
	}

	/** Whether items have been served lately. */
	get isMoving(): boolean {
		return this.#served > 1;
	}

	/** The mean time between two items. A queue that stalls counts as serving one item in a window. */
	get intervalMs(): number {
		return this.#busyMs / Math.max(1, this.#served);
	}
}
