import type { Clock } from '../../host/clock.ts';
import { DatabaseBacklog } from './database-backlog.ts';
import { type AdmissionParts, type NewRequest, WaitingRoom } from './waiting-room.ts';

/**
 * Admission control for the transactions, or the reads, of one service. While its database is congested, new calls wait here,
 * where callers take turns and a call can still be rejected without any effect.
 */
export class DatabaseAdmission {
	readonly #clock: Clock;
	readonly #backlog: DatabaseBacklog;
	readonly #waiting: WaitingRoom;

	/** @param resource Its name in errors, logs and metrics. */
	constructor(parts: AdmissionParts, resource: string) {
		this.#clock = parts.host.clock;
		this.#backlog = new DatabaseBacklog(parts.limits.admissionDelayMs / 4);
		this.#waiting = new WaitingRoom(parts, resource, () => this.#start(Infinity));
	}

	/** Notes that calls with this timeout use the database. Their transactions may wait for a quarter of it. */
	serve(timeoutMs: number): void {
		this.#backlog.limitTarget(timeoutMs / 4);
	}

	/** Whether a new call must `wait`. */
	get isHolding(): boolean {
		return this.#waiting.length > 0 || this.#backlog.isCongested(this.#clock.monotonicMs());
	}

	/** Resolves when the call may start. Rejects with `FLOTILLA_OVERLOADED`. */
	wait(request: NewRequest): Promise<unknown> {
		return this.#waiting.wait(request, this.#clock.monotonicMs());
	}

	/** Counts a transaction or read as waiting until the returned function is called for the first time. */
	enqueue(): () => void {
		this.#backlog.enqueued(this.#clock.monotonicMs());
		let isWaiting = true;
		return () => {
			if (!isWaiting) return;
			isWaiting = false;
			this.#backlog.dequeued(this.#clock.monotonicMs());
			// A call needs a moment to reach the database, so the room does not yet show those that have just started.
			this.#start(1);
		};
	}

	#start(most: number): void {
		if (this.#waiting.length === 0) return;
		const room = this.#backlog.room(this.#clock.monotonicMs());
		const count = Math.min(most, room, this.#waiting.length);
		for (let started = 0; started < count; started++) this.#waiting.startNext();
	}
}
