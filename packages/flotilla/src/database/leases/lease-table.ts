import type { Clock } from '../../host/clock.ts';
import type { Database, SqlRow } from '../../host/database.ts';
import { singleStatement } from '../session/single-statement.ts';
import { type Sql, sql } from '../statements/sql.ts';

/** Names a row of `flotilla_leases`: a task of the platform, a member of a group, or a claim of a lock. */
export interface Grant {
	readonly name: string;
	readonly holder: string;
}

/** A grant as one process has read it. */
export interface ObservedGrant extends Grant {
	readonly renewal: number;
	/** When the process first read this holder with this renewal, on its own clock. */
	readonly sinceMs: number;
	/** The time from then to the latest reading. */
	readonly stillMs: number;
}

/**
 * Measures how long a grant has gone without a renewal. No clocks are compared: the holder increments a counter, and
 * each reader times that counter on its own monotonic clock.
 *
 * @param before The previous sighting of the same row.
 */
export function observeGrant(
	row: SqlRow,
	before: ObservedGrant | undefined,
	clock: Pick<Clock, 'monotonicMs'>,
): ObservedGrant {
	const [name, holder, renewal] = [String(row.name), String(row.holder), Number(row.renewal)];
	const nowMs = clock.monotonicMs();
	const sinceMs = before?.holder === holder && before.renewal === renewal ? before.sinceMs : nowMs;
	return { name, holder, renewal, sinceMs, stillMs: nowMs - sinceMs };
}

/** The statement that renews a grant, unless it has ended. */
export function renewalOf({ name, holder }: Grant): Sql {
	return sql`
			update flotilla_leases set renewal = renewal + 1
			where name = ${name} and holder = ${holder}`;
}

/** The statement that ends a grant, and spares that of a successor. */
export function releaseOf({ name, holder }: Grant): Sql {
	return sql`delete from flotilla_leases where name = ${name} and holder = ${holder}`;
}

/** The statement that ends the grant of another process, unless it was renewed after the sighting. */
export function expiryOf({ name, renewal }: ObservedGrant): Sql {
	return sql`delete from flotilla_leases where name = ${name} and renewal = ${renewal}`;
}

/** Runs a statement, and says whether it changed a grant. */
export async function changeGrant(database: Database, statement: Sql): Promise<boolean> {
	const { changes } = await singleStatement(
		database.reserved ?? database,
		'transaction',
		(session) => session.query(statement),
	);
	return changes > 0;
}

/** Runs a query for grants. */
export async function readGrants(database: Database, query: Sql): Promise<readonly SqlRow[]> {
	const { rows } = await singleStatement(database.reserved ?? database, 'snapshot', (session) =>
		session.query(query),
	);
	return rows;
}
