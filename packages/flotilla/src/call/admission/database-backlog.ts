import { DrainRate } from './drain-rate.ts';
import { admissionLimits } from './limits.ts';

/**
 * Counts the transactions, or the reads, that wait for a database, and decides how many more may join them. It has no clock.
 *
 * By Little's law their wait is their number times the interval at which they start. The database is congested once that wait
 * has stayed above the target for a moment.
 */
export class DatabaseBacklog {
	#targetMs: number;
	readonly #rate = new DrainRate();
	#waiting = 0;
	/** When there was last room. */
	#roomMs = 0;

	constructor(targetMs: number) {
		this.#targetMs = targetMs;
	}

	/** Lowers the wait that is acceptable. */
	limitTarget(targetMs: number): void {
		this.#targetMs = Math.min(this.#targetMs, targetMs);
	}

	enqueued(nowMs: number): void {
		this.#change(nowMs, 1);
	}

	/** Notes that one has started, or has failed before its start. */
	dequeued(nowMs: number): void {
		this.#change(nowMs, -1);
	}

	/** How many more may wait; 0 or more. */
	room(nowMs: number): number {
		this.#change(nowMs, 0);
		return this.#room;
	}

	isCongested(nowMs: number): boolean {
		return this.room(nowMs) === 0 && nowMs - this.#roomMs > admissionLimits.congestedMs;
	}

	get #room(): number {
		const fitting = Math.floor(this.#targetMs / this.#rate.intervalMs);
		return Math.max(0, Math.max(admissionLimits.databaseWaitingMin, fitting) - this.#waiting);
	}

	#change(nowMs: number, by: number): void {
		const couldNotFill = this.#waiting < admissionLimits.databaseWaitingMin;
		this.#rate.record(nowMs, this.#waiting + by, Number(by < 0));
		if (couldNotFill || this.#room > 0) this.#roomMs = nowMs;
		this.#waiting += by;
	}
}
