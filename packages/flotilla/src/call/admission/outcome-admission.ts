import type { Clock } from '../../host/clock.ts';
import { type Cohort, OutcomeLimit } from './outcome-limit.ts';
import { type AdmissionParts, type NewRequest, WaitingRoom } from './waiting-room.ts';

/** The place of a request that waits for an outcome. */
export interface OutcomePlace {
	/** How long it has waited for this place. */
	readonly waitedMs: number;
	/**
	 * Gives the place back. Call it once.
	 *
	 * @param outcomeMs The time from the result of the command to its outcome; `undefined` if there was none to wait for, or none came.
	 */
	leave(outcomeMs: number | undefined): void;
}

/** Admission control for the requests of one command that wait for its outcome, which events or a saga bring about. */
export class OutcomeAdmission {
	readonly #clock: Clock;
	readonly #limit: OutcomeLimit;
	readonly #waiting: WaitingRoom;
	/** The cohorts of the requests that have been let in, and are about to continue. */
	readonly #granted: Cohort[] = [];

	/** @param address That of the command. */
	constructor(parts: AdmissionParts, address: string) {
		this.#clock = parts.host.clock;
		this.#limit = new OutcomeLimit(parts.limits.admissionDelayMs / 2);
		this.#waiting = new WaitingRoom(parts, `the outcomes of ${address}`);
	}

	/** Returns a place at once if there is one. The promise rejects with `FLOTILLA_OVERLOADED`. */
	enter(request: NewRequest): OutcomePlace | Promise<OutcomePlace> {
		if (this.#waiting.length === 0 && this.#limit.hasRoom) {
			return this.#placeIn(this.#limit.started(), 0);
		}
		return this.#waiting
			.wait(request, this.#clock.monotonicMs())
			.then((waitedMs) => this.#placeIn(this.#granted.shift() as Cohort, waitedMs));
	}

	#placeIn(cohort: Cohort, waitedMs: number): OutcomePlace {
		const leave = (outcomeMs: number | undefined): void => {
			this.#limit.ended(cohort, this.#clock.monotonicMs(), outcomeMs);
			while (this.#limit.hasRoom && this.#waiting.startNext()) {
				this.#granted.push(this.#limit.started());
			}
		};
		return { waitedMs, leave };
	}
}
