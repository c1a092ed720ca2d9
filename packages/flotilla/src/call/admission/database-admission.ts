import type { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Clock } from '../../host/clock.ts';
import type { QueueLimit } from '../../host/database.ts';
import { DatabaseBacklog } from './database-backlog.ts';
import { type AdmissionParts, type NewRequest, WaitingRoom } from './waiting-room.ts';

/** Gives back a place in the queue of a database. Call it when the transaction or read has started, and when it has failed. */
export type EndWait = () => void;

/**
 * Admission control for the transactions, or the reads, of one service. Those that the queue of the database has no room for wait
 * here, where callers take turns. If that would take too long, new calls are rejected before their handler begins.
 */
export class DatabaseAdmission {
	readonly #clock: Clock;
	readonly #backlog: DatabaseBacklog;
	readonly #waiting: WaitingRoom;

	/** @param resource Its name in errors, logs and metrics. */
	constructor(parts: AdmissionParts, resource: string) {
		this.#clock = parts.host.clock;
		this.#backlog = new DatabaseBacklog(parts.limits.admissionDelayMs / 4);
		this.#waiting = new WaitingRoom(parts, resource);
	}

	/** Notes that calls with this timeout use the database. Their transactions may wait in its queue for a quarter of it. */
	serve(timeoutMs: number): void {
		this.#backlog.limitTarget(timeoutMs / 4);
	}

	get isCongested(): boolean {
		return this.#waiting.length > 0;
	}

	/** The error of a new call that would wait too long; `undefined` if it may begin. */
	rejectionOf(request: NewRequest): FlotillaError | undefined {
		return this.#waiting.rejectionOf(request);
	}

	/** Takes a place in the queue of the database if there is one, and no other call waits for it. */
	tryEnter(): EndWait | undefined {
		const nowMs = this.#clock.monotonicMs();
		if (this.isCongested || !this.#backlog.hasRoom(nowMs)) return undefined;
		this.#backlog.enqueued(nowMs);
		return this.#newEnd();
	}

	/** Waits for a place. Rejects with `FLOTILLA_OVERLOADED` after half of the time that the call has left. */
	async enter(request: NewRequest): Promise<EndWait> {
		await this.#waiting.resume(request);
		return this.#newEnd();
	}

	/** Bounds the waits for a place and in the queue of the database together. */
	limitOf(request: NewRequest): QueueLimit {
		return this.#waiting.limitOf(request);
	}

	#newEnd(): EndWait {
		let isWaiting = true;
		return () => {
			if (!isWaiting) return;
			isWaiting = false;
			const nowMs = this.#clock.monotonicMs();
			this.#backlog.dequeued(nowMs);
			while (this.isCongested && this.#backlog.hasRoom(nowMs) && this.#waiting.startNext()) {
				this.#backlog.enqueued(nowMs);
			}
		};
	}
}
