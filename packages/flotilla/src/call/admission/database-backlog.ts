import { DrainRate } from './drain-rate.ts';
import { admissionLimits } from './limits.ts';

const { databaseWaitingMin, databaseWaitingFirst } = admissionLimits;

/**
 * Counts the transactions, or the reads, that wait in the queue of a database, and decides how many more may join them. That
 * queue is first come, first served, so it must stay short. It has no clock.
 *
 * By Little's law their wait is their number times the interval at which they start. An idle database shows no such interval,
 * so the queue also grows only as fast as it has been served lately, as in the slow start of TCP.
 */
export class DatabaseBacklog {
	#targetMs: number;
	readonly #rate = new DrainRate();
	#waiting = 0;
	/** Those that have started within about the last `#targetMs`. */
	#served = 0;
	#changedMs = 0;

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
		this.#served++;
	}

	hasRoom(nowMs: number): boolean {
		if (this.#waiting < databaseWaitingMin) return true;
		this.#change(nowMs, 0);
		const fitting = this.#targetMs / this.#rate.intervalMs;
		return this.#waiting < Math.min(fitting, databaseWaitingFirst + this.#served);
	}

	#change(nowMs: number, by: number): void {
		this.#waiting += by;
		this.#rate.record(nowMs, this.#waiting, Number(by < 0));
		this.#served *= Math.exp((this.#changedMs - nowMs) / this.#targetMs);
		this.#changedMs = nowMs;
	}
}
