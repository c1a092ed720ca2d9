import type { Clock } from '../../host/clock.ts';
import type { QueueLimit, SqlSession } from '../../host/database.ts';
import { InFlight } from '../../host/in-flight.ts';

type Work<T> = (session: SqlSession) => Promise<T>;

/** Runs a transaction to its end. It calls `waitsAgain` whenever a run was rolled back, and another one is to follow. */
type Transact<T> = (work: Work<T>, waitsAgain?: () => void) => Promise<T>;

interface Place {
	readonly limit: QueueLimit;
	readonly reject: (error: Error) => void;
	/** Set once it is rejected. */
	error: Error | undefined;
}

/**
 * Enforces the `QueueLimit` of transactions that wait for a run of their function: for a group, a connection or a turn, or after
 * a conflict. Admission control bounds only the first of these waits, and only by an estimate.
 *
 * A transaction is rejected when another one begins after its limit. So a line that stalls rejects nothing: it is not overloaded,
 * it waits for the server or a lock. The function of a rejected transaction never runs again, and its earlier runs are rolled back.
 */
export class WaitingLine {
	readonly #clock: Pick<Clock, 'monotonicMs'>;
	readonly #waiting = new InFlight<Place>();
	/** No limit of those that wait ends earlier. */
	#dueMs = Infinity;

	constructor(clock: Pick<Clock, 'monotonicMs'>) {
		this.#clock = clock;
	}

	run<T>(work: Work<T>, limit: QueueLimit | undefined, transact: Transact<T>): Promise<T> {
		if (limit === undefined) return transact((session) => this.#begin(work, session));
		const { promise, resolve, reject } = Promise.withResolvers<T>();
		const place: Place = { limit, reject, error: undefined };
		const inPlace: Work<T> = (session) => {
			if (place.error !== undefined) return Promise.reject(place.error);
			this.#waiting.delete(place);
			return this.#begin(work, session);
		};
		const wait = (): void => this.#wait(place);
		wait();
		transact(inPlace, wait).then(resolve, (error: unknown) => {
			this.#waiting.delete(place);
			reject(error);
		});
		return promise;
	}

	#wait(place: Place): void {
		if (place.error !== undefined) return;
		this.#waiting.add(place);
		this.#dueMs = Math.min(this.#dueMs, place.limit.deadlineMs);
	}

	#begin<T>(work: Work<T>, session: SqlSession): Promise<T> {
		if (this.#waiting.size > 0) this.#rejectLate(this.#clock.monotonicMs());
		return work(session);
	}

	#rejectLate(nowMs: number): void {
		if (nowMs < this.#dueMs) return;
		this.#dueMs = Infinity;
		for (const place of this.#waiting.values()) {
			const { limit } = place;
			if (nowMs < limit.deadlineMs) {
				this.#dueMs = Math.min(this.#dueMs, limit.deadlineMs);
				continue;
			}
			this.#waiting.delete(place);
			place.error = limit.rejection();
			place.reject(place.error);
		}
	}
}
