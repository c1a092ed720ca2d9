import type { Clock } from '../../host/clock.ts';
import type { QueueLimit, SqlSession } from '../../host/database.ts';
import { InFlight } from '../../host/in-flight.ts';

type Work<T> = (session: SqlSession) => Promise<T>;

/** Runs a transaction to its end. It calls `waitsAgain` whenever a run was rolled back, and another one is to follow. */
type Transact<T> = (work: Work<T>, waitsAgain?: () => void) => Promise<T>;

/** The next commit of a line. Its time is `Infinity` until it has happened. */
interface Commit {
	atMs: number;
}

interface Place {
	readonly limit: QueueLimit;
	readonly reject: (error: Error) => void;
	/** The rest of its limit when it came. */
	readonly leftMs: number;
	/** The first commit after it came. */
	readonly commit: Commit;
	/** Set once it is rejected. */
	error: Error | undefined;
}

/**
 * Enforces the `QueueLimit` of transactions that wait for a run of their function: for a group, a connection or a turn, or after
 * a conflict. Admission control bounds only the first of these waits, and only by an estimate.
 *
 * A line without commits is not overloaded: it waits for the server or a lock. So the time of a transaction counts from the first
 * commit of another, and it is rejected when the line moves after that time. Its function then never runs again, and its earlier
 * runs are rolled back.
 */
export class WaitingLine {
	readonly #clock: Pick<Clock, 'monotonicMs'>;
	readonly #waiting = new InFlight<Place>();
	/** No limit of those that wait ends earlier. */
	#dueMs = Infinity;
	#nextCommit: Commit = { atMs: Infinity };

	constructor(clock: Pick<Clock, 'monotonicMs'>) {
		this.#clock = clock;
	}

	run<T>(work: Work<T>, limit: QueueLimit | undefined, transact: Transact<T>): Promise<T> {
		if (limit === undefined) {
			const ending = transact((session) => this.#begin(work, session));
			ending.then(this.#committed, ignore);
			return ending;
		}
		const { promise, resolve, reject } = Promise.withResolvers<T>();
		const place: Place = {
			limit,
			reject,
			leftMs: limit.deadlineMs - this.#clock.monotonicMs(),
			commit: this.#nextCommit,
			error: undefined,
		};
		const inPlace: Work<T> = (session) => {
			if (place.error !== undefined) return Promise.reject(place.error);
			this.#waiting.delete(place);
			return this.#begin(work, session);
		};
		const wait = (): void => this.#wait(place);
		wait();
		const succeed = (value: T): void => {
			this.#committed();
			resolve(value);
		};
		transact(inPlace, wait).then(succeed, (error: unknown) => {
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
		this.#rejectLate();
		return work(session);
	}

	readonly #committed = (): void => {
		this.#nextCommit.atMs = this.#clock.monotonicMs();
		this.#nextCommit = { atMs: Infinity };
		this.#rejectLate();
	};

	#rejectLate(): void {
		if (this.#waiting.size === 0) return;
		const nowMs = this.#clock.monotonicMs();
		if (nowMs < this.#dueMs) return;
		this.#dueMs = Infinity;
		for (const place of this.#waiting.values()) {
			const { limit, leftMs, commit } = place;
			if (nowMs < commit.atMs + leftMs) {
				this.#dueMs = Math.min(this.#dueMs, Math.min(commit.atMs, nowMs) + leftMs);
				continue;
			}
			this.#waiting.delete(place);
			place.error = limit.rejection();
			place.reject(place.error);
		}
	}
}

function ignore(): void {}
