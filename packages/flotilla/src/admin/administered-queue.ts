import { sharedNow } from '../database/clocks/shared-clock.ts';
import type { Sql } from '../database/statements/sql.ts';
import type { Clock } from '../host/clock.ts';
import type { Database, SqlSession } from '../host/database.ts';

/** The background work of a service, such as its jobs or sagas. */
export interface AdministeredQueue {
	readonly database: Database;
	readonly clock: Clock;
	/** Wakes the instance that does the work, which may be another one. */
	readonly wake: () => void;
}

/** @param now The current time, as a piece of SQL. */
type Work<T> = (session: SqlSession, now: Sql) => Promise<T>;

export function readQueue<T>({ database, clock }: AdministeredQueue, work: Work<T>): Promise<T> {
	return database.snapshot((session) => work(session, sharedNow(database, clock)));
}

/** Runs `work` in a transaction, and wakes the queue if it returns a changed item. */
export async function changeQueue<T extends NonNullable<unknown>>(
	{ database, clock, wake }: AdministeredQueue,
	work: Work<T | undefined>,
): Promise<T | undefined> {
	const changed = await database.transaction((session) =>
		work(session, sharedNow(database, clock)),
	);
	if (changed !== undefined) wake();
	return changed;
}
