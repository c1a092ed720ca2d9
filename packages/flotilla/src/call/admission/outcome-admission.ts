import type { Clock } from '../../host/clock.ts';
import { OutcomeLimit } from './outcome-limit.ts';
import { type AdmissionParts, type NewRequest, WaitingRoom } from './waiting-room.ts';

/** Admission control for the requests of one command that wait for its outcome, which events or a saga bring about. */
export class OutcomeAdmission {
	readonly #clock: Clock;
	readonly #limit: OutcomeLimit;
	readonly #waiting: WaitingRoom;

	/** @param address That of the command. */
	constructor(parts: AdmissionParts, address: string) {
		this.#clock = parts.host.clock;
		this.#limit = new OutcomeLimit(parts.limits.admissionDelayMs / 2);
		this.#waiting = new WaitingRoom(parts, `the outcomes of ${address}`);
	}

	/** Like `AdmissionControl.admit`. Call `leave` once for each request that it has let start. */
	enter(request: NewRequest): Promise<number> | undefined {
		if (this.#waiting.length > 0 || this.#limit.room === 0) {
			return this.#waiting.wait(request, this.#clock.monotonicMs());
		}
		this.#limit.started();
		return undefined;
	}

	/** @param outcomeMs The time from the result of the command to its outcome; `Infinity` if there was none to wait for, or none came. */
	leave(outcomeMs: number): void {
		this.#limit.ended(this.#clock.monotonicMs(), outcomeMs);
		while (this.#limit.room > 0 && this.#waiting.startNext()) this.#limit.started();
	}
}
