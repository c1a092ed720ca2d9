import type { Migration } from '../database/migrations/migration.ts';
import { issue } from '../database/session/issue.ts';
import { setBased } from '../database/statements/set-based.ts';
import { commaSeparated, list, type Sql, sql } from '../database/statements/sql.ts';
import type { SqlSession } from '../host/database.ts';

/** The work of a service that is being retried right now, or that was in flight during a crash. */
export const attemptsMigration: Migration = {
	name: 'flotilla-0025-attempts',
	sql: `
create table flotilla_attempts (
	work text primary key,
	worker text not null,
	crashes bigint not null,
	changed_at_ms bigint not null
);
`,
};

/** The row of one piece of work. */
export interface AttemptRow {
	/** The process whose attempt has started and not ended; empty if there is none. */
	readonly worker: string;
	/** The number of consecutive attempts that never ended. */
	readonly crashes: number;
}

export interface StoredAttempt extends AttemptRow {
	/** The time since its last change. Negative if the clock has jumped back. */
	readonly ageMs: number;
}

/** Work without a row. */
export const noAttempt: AttemptRow = { worker: '', crashes: 0 };

/** Rows per statement. */
const batchSize = 200;

/** @param now See `sharedNow`. */
export async function readAttempts(
	session: SqlSession,
	works: readonly string[],
	now: Sql,
): Promise<Map<string, StoredAttempt>> {
	const found = new Map<string, StoredAttempt>();
	for (const batch of inBatches(works)) {
		const { rows } = await session.query(sql`
			select work, worker, crashes, ${now} - changed_at_ms as age_ms
			from flotilla_attempts where work in (${list(batch)})`);
		for (const row of rows) {
			found.set(String(row.work), {
				worker: String(row.worker),
				crashes: Number(row.crashes),
				ageMs: Number(row.age_ms),
			});
		}
	}
	return found;
}

/**
 * Writes rows, and deletes those that equal `noAttempt`.
 *
 * @param now See `sharedNow`.
 * @param onlyOf A worker. Rows that no longer record its attempt then stay as they are.
 */
export function writeAttempts(
	session: SqlSession,
	rows: ReadonlyMap<string, AttemptRow>,
	now: Sql,
	onlyOf?: string,
): void {
	const mayChange = onlyOf === undefined ? sql`true` : sql`flotilla_attempts.worker = ${onlyOf}`;
	const { ended = [], kept = [] } = Object.groupBy(rows, ([, { worker, crashes }]) =>
		worker === '' && crashes === 0 ? 'ended' : 'kept',
	);
	for (const batch of inBatches(ended)) {
		const works = list(batch.map(([work]) => work));
		issue(session, sql`delete from flotilla_attempts where work in (${works}) and ${mayChange}`);
	}
	for (const batch of inBatches(kept)) {
		const values = batch.map(
			([work, row]) => sql`(${work}, ${row.worker}, ${row.crashes}, ${now})`,
		);
		issue(
			session,
			sql`
			insert into flotilla_attempts (work, worker, crashes, changed_at_ms)
			values ${commaSeparated(values)}
			on conflict (work) do update set
				worker = excluded.worker, crashes = excluded.crashes, changed_at_ms = excluded.changed_at_ms
			where ${mayChange}`,
		);
	}
}

/** Deletes the rows of work that ended or was discarded without a further attempt. */
export function sweepAttempts(session: SqlSession, beforeMs: number): void {
	issue(session, setBased(sql`delete from flotilla_attempts where changed_at_ms < ${beforeMs}`));
}

function* inBatches<T>(items: readonly T[]): Generator<readonly T[]> {
	for (let first = 0; first < items.length; first += batchSize) {
		yield items.slice(first, first + batchSize);
	}
}
