import { sharedNow } from '../database/shared-clock.ts';
import type { Sql } from '../database/sql.ts';
import type { Clock } from '../host/clock.ts';
import type { Database, SqlSession } from '../host/database.ts';
import type { OperationsHandler } from './feature.ts';

/** A service in this process whose jobs or sagas operators administer. */
export interface AdministeredService {
	readonly service: string;
	readonly database: Database;
	readonly clock: Clock;
	/** Called after a change. */
	readonly wake: () => void;
}

type Rows = readonly object[];

/** @param now The present, as a piece of SQL. */
type Work = (session: SqlSession, id: string, now: Sql) => Promise<Rows>;

/**
 * Makes handlers for requests of operators. They work in the database of each service, with the `id` of the
 * request, and answer with all rows and the names of their services.
 */
export function administration(all: () => readonly AdministeredService[]): {
	readonly read: (work: Work) => OperationsHandler;
	readonly change: (work: Work) => OperationsHandler;
} {
	const inEach =
		(
			run: (
				one: AdministeredService,
				work: (session: SqlSession) => Promise<Rows>,
			) => Promise<Rows>,
		) =>
		(work: Work): OperationsHandler =>
		async ({ query }) => {
			const found: object[] = [];
			for (const one of all()) {
				const now = sharedNow(one.database, one.clock);
				const rows = await run(one, (session) => work(session, query.get('id') ?? '', now));
				found.push(...rows.map((row) => ({ service: one.service, ...row })));
			}
			return found;
		};
	return {
		read: inEach(({ database }, work) => database.snapshot(work)),
		change: inEach(async ({ database, wake }, work) => {
			const changed = await database.transaction(work);
			if (changed.length > 0) wake();
			return changed;
		}),
	};
}
