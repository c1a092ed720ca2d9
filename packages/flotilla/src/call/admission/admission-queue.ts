import { DrainRate } from './drain-rate.ts';
import { FairQueue, type Owner } from './fair-queue.ts';
import { admissionLimits } from './limits.ts';

/** A request that waits to start. */
export interface Queued extends Owner {
	readonly arrivedMs: number;
	/** The time from its arrival to its deadline. */
	readonly timeoutMs: number;
}

/**
 * Decides which waiting request starts next, and which ones cannot start in time. It has no clock.
 *
 * As in CoDel, a queue that empties from time to time holds a burst, and one that does not is overloaded. In a burst a request
 * may wait for several times `delayMs`. Under overload it may wait for `delayMs`, and is rejected on arrival if the measured
 * rate will not get to it by then. No request waits for more than half of its timeout.
 *
 * @see Nichols and Jacobson, Controlling Queue Delay (2012)
 */
export class AdmissionQueue<Request extends Queued> {
	readonly #delayMs: number;
	readonly #burstMs: number;
	readonly #waiting = new FairQueue<Request>();
	readonly #rate = new DrainRate();
	/** When the queue was last empty. */
	#emptyMs = 0;

	/** @param delayMs The limit `admissionDelayMs`. */
	constructor(delayMs: number) {
		this.#delayMs = delayMs;
		this.#burstMs = delayMs * admissionLimits.burstFactor;
	}

	get length(): number {
		return this.#waiting.length;
	}

	/** Enqueues a request. Returns `false` if it must be rejected instead. */
	offer(request: Request, nowMs: number): boolean {
		if (this.length === 0) this.#emptyMs = nowMs;
		this.#rate.record(nowMs, this.length, 0);
		if (this.#isOverloaded(nowMs)) {
			const startMs = nowMs + this.#waiting.ahead(request) * this.#rate.intervalMs;
			if (this.#isLate(request, startMs)) return false;
		}
		this.#waiting.push(request);
		this.#rate.record(nowMs, this.length, 0);
		return true;
	}

	/** Dequeues the request that starts now. Passes those before it that are too late to `reject`. */
	take(nowMs: number, reject: (request: Request) => void): Request | undefined {
		let next = this.#waiting.shift();
		for (; next !== undefined && this.#isLate(next, nowMs); next = this.#waiting.shift()) {
			reject(next);
		}
		this.#rate.record(nowMs, this.length, Number(next !== undefined));
		return next;
	}

	/** Dequeues the requests that can no longer start in time. */
	expire(nowMs: number): readonly Request[] {
		const late = this.#waiting.remove((request) => this.#isLate(request, nowMs));
		this.#rate.record(nowMs, this.length, 0);
		return late;
	}

	#isOverloaded(nowMs: number): boolean {
		return nowMs - this.#emptyMs > this.#burstMs;
	}

	#isLate({ arrivedMs, timeoutMs }: Request, startMs: number): boolean {
		const allowedMs = this.#isOverloaded(startMs) ? this.#delayMs : this.#burstMs;
		return startMs - arrivedMs > Math.min(allowedMs, timeoutMs / 2);
	}
}
