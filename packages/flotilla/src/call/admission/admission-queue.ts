import { DrainRate } from './drain-rate.ts';
import { FairQueue, type Owner } from './fair-queue.ts';
import { admissionLimits } from './limits.ts';

/** A request that waits to start. */
export interface Queued extends Owner {
	readonly arrivedMs: number;
	/** The time from its arrival to its deadline. */
	readonly timeoutMs: number;
}

interface Entry<Request> extends Owner {
	readonly request: Request;
	/** Whether few requests were ahead of it when it arrived. */
	readonly isNearFront: boolean;
}

/**
 * Decides which waiting request starts next, and which ones cannot start in time. It has no clock.
 *
 * As in CoDel, a queue that empties from time to time holds a burst, and one that does not is overloaded. In a burst a request
 * may wait for several times `delayMs`. Under overload it may wait for `delayMs`. It is rejected on arrival if the measured
 * rate will not get to it in time. A request near the front is not the cause of the overload, as a sparse flow in FQ-CoDel, and
 * keeps the longer time. No request waits for more than half of its timeout.
 *
 * @see Nichols and Jacobson, Controlling Queue Delay (2012); RFC 8290
 */
export class AdmissionQueue<Request extends Queued> {
	readonly #delayMs: number;
	readonly #burstMs: number;
	readonly #waiting = new FairQueue<Entry<Request>>();
	readonly #rate = new DrainRate();
	/** The beginning of the present burst. */
	#beganMs = 0;
	/** When a request was last rejected. */
	#rejectedMs = Number.NEGATIVE_INFINITY;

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
		// A queue that rejections have emptied has not recovered.
		if (this.length === 0 && nowMs - this.#rejectedMs > this.#delayMs) this.#beganMs = nowMs;
		this.#rate.record(nowMs, this.length, 0);
		const { group, member } = request;
		const ahead = this.#waiting.ahead(request);
		const entry = { group, member, request, isNearFront: ahead <= admissionLimits.nearFront };
		// Early in a burst the rate is unknown, and a resource that stalls may resume at any moment.
		const isRateKnown = nowMs - this.#beganMs > this.#delayMs && this.#rate.isMoving;
		const isPredictable = !entry.isNearFront && (isRateKnown || this.#isOverloaded(nowMs));
		if (isPredictable && this.#isLate(entry, nowMs + ahead * this.#rate.intervalMs)) {
			this.#rejectedMs = nowMs;
			return false;
		}
		this.#waiting.push(entry);
		this.#rate.record(nowMs, this.length, 0);
		return true;
	}

	/** Dequeues the request that starts now. Passes those before it that are too late to `reject`. */
	take(nowMs: number, reject: (request: Request) => void): Request | undefined {
		let next = this.#waiting.shift();
		for (; next !== undefined && this.#isLate(next, nowMs); next = this.#waiting.shift()) {
			this.#rejectedMs = nowMs;
			reject(next.request);
		}
		this.#rate.record(nowMs, this.length, Number(next !== undefined));
		return next?.request;
	}

	/** Dequeues the requests that can no longer start in time. */
	expire(nowMs: number): readonly Request[] {
		const late = this.#waiting.remove((entry) => this.#isLate(entry, nowMs));
		this.#rate.record(nowMs, this.length, 0);
		if (late.length > 0) this.#rejectedMs = nowMs;
		return late.map(({ request }) => request);
	}

	#isOverloaded(nowMs: number): boolean {
		return nowMs - this.#beganMs > this.#burstMs;
	}

	#isLate({ request, isNearFront }: Entry<Request>, startMs: number): boolean {
		const allowedMs = this.#isOverloaded(startMs) && !isNearFront ? this.#delayMs : this.#burstMs;
		return startMs - request.arrivedMs > Math.min(allowedMs, request.timeoutMs / 2);
	}
}
