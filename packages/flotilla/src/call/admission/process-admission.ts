import type { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import { AcceptQueue } from './accept-queue.ts';
import { admissionLimits } from './limits.ts';
import { TurnPacer } from './turn-pacer.ts';
import { type AdmissionParts, type NewRequest, WaitingRoom } from './waiting-room.ts';

/** Admission control for the CPU of a process. Every new request from outside the process asks it before it starts. */
export interface AdmissionControl {
	/**
	 * Returns `undefined` if the request may start at once. Otherwise the promise resolves when it may start, with the
	 * milliseconds that it has waited since it reached this machine. They count towards its deadline.
	 *
	 * The promise rejects with `FLOTILLA_OVERLOADED` if the request cannot start in time.
	 */
	admit(request: NewRequest): Promise<number> | undefined;

	/** The error of a request that `admit` would reject on arrival now; `undefined` if it would not. */
	rejectionOf(request: NewRequest): FlotillaError | undefined;

	/** Call it for each accepted connection, so that the wait of further connections is measured. */
	connectionAccepted(): void;
}

/** Costs one reading of the clock for each request while the event loop is idle from time to time, and paces them otherwise. */
export class ProcessAdmission implements AdmissionControl {
	readonly #clock: Clock;
	readonly #delayMs: number;
	readonly #waiting: WaitingRoom;
	readonly #connections: AcceptQueue;
	/** Present while the process is saturated. */
	#pacer: TurnPacer | undefined;
	/** When the event loop was last known to be idle, and its idle time until then. */
	#checkedMs = Number.NEGATIVE_INFINITY;
	#idleMs = Number.NEGATIVE_INFINITY;
	/** The starts that are planned for the next turn. */
	#planned = 0;
	/** Requests since the last turn of the pacer, or since the event loop was last known to be idle. */
	#arrivals = 0;

	constructor(parts: AdmissionParts) {
		this.#clock = parts.host.clock;
		this.#delayMs = parts.limits.admissionDelayMs;
		this.#waiting = new WaitingRoom(parts, 'the CPU');
		this.#connections = new AcceptQueue(this.#clock);
	}

	admit(request: NewRequest): Promise<number> | undefined {
		const nowMs = this.#clock.monotonicMs();
		this.#arrivals++;
		const pacer = this.#pacer ?? this.#paceIfSaturated(nowMs);
		if (pacer === undefined) return undefined;
		const isNext = this.#waiting.length === 0 && this.#arrivals <= admissionLimits.directStarts;
		if (isNext && pacer.tryStart(nowMs)) return undefined;
		// This is an upper bound, so it may use only half of the time that the request can wait.
		const unseenSinceMs = Math.min(pacer.turnBeganMs, this.#connections.waitingSinceMs);
		const unseenMs = Math.min(nowMs - unseenSinceMs, this.#delayMs / 2, request.timeoutMs / 4);
		const admitted = this.#waiting.wait(request, nowMs - unseenMs);
		this.#planStarts(pacer);
		return admitted;
	}

	rejectionOf(request: NewRequest): FlotillaError | undefined {
		return this.#waiting.rejectionOf(request);
	}

	connectionAccepted(): void {
		const pacer = this.#pacer ?? this.#paceIfSaturated(this.#clock.monotonicMs());
		if (pacer !== undefined) this.#connections.accepted(pacer.turnBeganMs);
	}

	#paceIfSaturated(nowMs: number): TurnPacer | undefined {
		const { turnMs, directStarts } = admissionLimits;
		if (nowMs - this.#checkedMs < turnMs && this.#arrivals <= directStarts) return undefined;
		const idleMs = this.#clock.idleMs?.();
		if (idleMs === undefined || idleMs > this.#idleMs || this.#delayMs === Infinity) {
			this.#checkedMs = nowMs;
			this.#idleMs = idleMs ?? 0;
			this.#arrivals = 0;
			return undefined;
		}
		this.#pacer = new TurnPacer(nowMs);
		this.#clock.defer(this.#nextTurn);
		return this.#pacer;
	}

	readonly #nextTurn = (): void => {
		const pacer = this.#pacer as TurnPacer;
		const nowMs = this.#clock.monotonicMs();
		this.#arrivals = 0;
		if (pacer.nextTurn(nowMs) && this.#waiting.length === 0) {
			this.#pacer = undefined;
			this.#connections.reset();
			this.#checkedMs = nowMs;
			return;
		}
		this.#clock.defer(this.#nextTurn);
		// The starts that were planned in the last turn follow at once. These are for the next one.
		this.#planned = 0;
		this.#planStarts(pacer);
	};

	/** Each start is deferred on its own, so that the pacer sees the time that the previous one has taken. */
	#planStarts({ allowed }: TurnPacer): void {
		const most = Math.min(allowed, this.#waiting.length);
		for (; this.#planned < most; this.#planned++) this.#clock.defer(this.#startOne);
	}

	readonly #startOne = (): void => {
		if (this.#waiting.length > 0 && this.#pacer?.tryStart(this.#clock.monotonicMs())) {
			this.#waiting.startNext();
		}
	};
}
