import type { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import { type Cohort, OutcomeLimit } from './outcome-limit.ts';
import { SlowStart } from './slow-start.ts';
import { type AdmissionParts, type NewRequest, WaitingRoom } from './waiting-room.ts';

/** The place of a request that waits for an outcome. */
export interface OutcomePlace {
	/** How long it has waited for this place. */
	readonly waitedMs: number;
	/**
	 * Gives the place back. Further calls do nothing.
	 *
	 * @param outcomeMs The time from the result of the command to its outcome; `undefined` if there was none to wait for, or none came.
	 */
	leave(outcomeMs: number | undefined): void;
	/** Like `leave`, for a request that has caused no work, such as a rejected one. It says nothing about outcomes. */
	withdraw(): void;
}

/** Admission control for the requests of one command that wait for its outcome, which stored work brings about. */
export class OutcomeAdmission {
	readonly #clock: Clock;
	readonly #limit: OutcomeLimit;
	readonly #slowStart: SlowStart;
	readonly #waiting: WaitingRoom;
	/** The cohorts of the requests that have been let in, and are about to continue. */
	readonly #granted: Cohort[] = [];

	/** @param address That of the command. */
	constructor(parts: AdmissionParts, address: string) {
		this.#clock = parts.host.clock;
		this.#limit = new OutcomeLimit(parts.limits.admissionDelayMs / 2);
		// Within `admissionDelayMs`, so that the hold alone rejects nothing.
		this.#slowStart = new SlowStart(0.75 * parts.limits.admissionDelayMs);
		// Room also comes with time, even if no request leaves.
		this.#waiting = new WaitingRoom(parts, `the outcomes of ${address}`, () =>
			this.#startWaiting(),
		);
	}

	/** Returns a place at once if there is one. The promise rejects with `FLOTILLA_OVERLOADED`. */
	enter(request: NewRequest): OutcomePlace | Promise<OutcomePlace> {
		if (this.#waiting.length === 0 && this.#hasRoom) return this.#placeIn(this.#start(), 0);
		const waited = this.#waiting.wait(request, this.#clock.monotonicMs());
		return waited.then((waitedMs) => this.#placeIn(this.#granted.shift() as Cohort, waitedMs));
	}

	/** The error of a request that `enter` would reject on arrival now; `undefined` if it would not. */
	rejectionOf(request: NewRequest): FlotillaError | undefined {
		return this.#waiting.rejectionOf(request);
	}

	get #hasRoom(): boolean {
		const nowMs = this.#clock.monotonicMs();
		return this.#limit.hasRoom(nowMs) && this.#slowStart.hasRoom(nowMs);
	}

	#start(): Cohort {
		this.#slowStart.started();
		return this.#limit.started();
	}

	#placeIn(cohort: Cohort, waitedMs: number): OutcomePlace {
		let hasLeft = false;
		const leave = (outcomeMs: number | undefined, isWithdrawn = false): void => {
			if (hasLeft) return;
			hasLeft = true;
			const nowMs = this.#clock.monotonicMs();
			if (isWithdrawn) this.#limit.withdrawn(cohort, nowMs);
			else this.#limit.ended(cohort, nowMs, outcomeMs);
			this.#slowStart.ended(nowMs, outcomeMs, this.#limit.targetMs);
			this.#startWaiting();
		};
		const withdraw = (): void => leave(undefined, true);
		return { waitedMs, leave, withdraw };
	}

	#startWaiting(): void {
		while (this.#waiting.length > 0 && this.#hasRoom && this.#waiting.startNext()) {
			this.#granted.push(this.#start());
		}
	}
}
