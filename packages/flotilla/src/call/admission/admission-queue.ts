import { DrainRate } from './drain-rate.ts';
import { FairQueue, type Owner } from './fair-queue.ts';
import { admissionLimits } from './limits.ts';

/** A request that waits to start. */
export interface Queued extends Owner {
	readonly arrivedMs: number;
	/** The time from its arrival to its deadline. */
	readonly timeoutMs: number;
}

/** `front`: few requests were ahead of it when it arrived. `begun`: its handler is running already. */
type Place = 'back' | 'front' | 'begun';

/** Not a literal, which V8 would pretenure after a burst: see `OpenedCall`. */
class Entry<Request extends Owner> implements Owner {
	readonly group: string;
	readonly member: string;
	readonly request: Request;
	readonly place: Place;

	constructor(request: Request, place: Place) {
		this.group = request.group;
		this.member = request.member;
		this.request = request;
		this.place = place;
	}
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
	/** The beginning of the current burst. */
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

	/** Whether a request that arrives now may start in time. If not, it counts as rejected. */
	accepts(request: Queued, nowMs: number): boolean {
		const ahead = this.#waiting.ahead(request);
		if (ahead <= admissionLimits.nearFront) return true;
		this.#rate.record(nowMs, this.length, 0);
		// Early in a burst the rate is unknown, and a resource that stalls may resume at any moment.
		const isRateKnown = nowMs - this.#beganMs > this.#delayMs && this.#rate.isMoving;
		if (!isRateKnown && !this.#isOverloaded(nowMs)) return true;
		if (!this.#isLate(request, 'back', nowMs + ahead * this.#rate.intervalMs)) return true;
		this.#rejectedMs = nowMs;
		return false;
	}

	/** Enqueues a request. Returns `false` if it must be rejected instead. */
	offer(request: Request, nowMs: number): boolean {
		if (!this.accepts(request, nowMs)) return false;
		const isNearFront = this.#waiting.ahead(request) <= admissionLimits.nearFront;
		this.#push(request, isNearFront ? 'front' : 'back', nowMs);
		return true;
	}

	/** Enqueues a request whose handler has begun, and may have had effects. Only its timeout bounds its wait. */
	resume(request: Request, nowMs: number): void {
		this.#push(request, 'begun', nowMs);
	}

	/** Dequeues the request that starts now. Passes those before it that are too late to `reject`. */
	take(nowMs: number, reject: (request: Request) => void): Request | undefined {
		let next = this.#waiting.shift();
		while (next !== undefined && this.#isLate(next.request, next.place, nowMs)) {
			this.#rejectedMs = nowMs;
			reject(next.request);
			next = this.#waiting.shift();
		}
		this.#rate.record(nowMs, this.length, Number(next !== undefined));
		return next?.request;
	}

	/** Dequeues the requests that can no longer start in time. */
	expire(nowMs: number): readonly Request[] {
		const late = this.#waiting.remove(({ request, place }) => this.#isLate(request, place, nowMs));
		this.#rate.record(nowMs, this.length, 0);
		if (late.length > 0) this.#rejectedMs = nowMs;
		return late.map(({ request }) => request);
	}

	#push(request: Request, place: Place, nowMs: number): void {
		// A queue that rejections have emptied has not recovered.
		if (this.length === 0 && nowMs - this.#rejectedMs > this.#delayMs) this.#beganMs = nowMs;
		this.#waiting.push(new Entry(request, place));
		this.#rate.record(nowMs, this.length, 0);
	}

	#isOverloaded(nowMs: number): boolean {
		return nowMs - this.#beganMs > this.#burstMs;
	}

	#isLate({ arrivedMs, timeoutMs }: Queued, place: Place, startMs: number): boolean {
		const waitedMs = startMs - arrivedMs;
		if (place === 'begun') return waitedMs > timeoutMs / 2;
		const isStrict = place === 'back' && this.#isOverloaded(startMs);
		return waitedMs > Math.min(isStrict ? this.#delayMs : this.#burstMs, timeoutMs / 2);
	}
}
