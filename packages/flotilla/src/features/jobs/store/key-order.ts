import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { Dialect, SqlSession } from '../../../host/database.ts';
import { jobLimits } from '../limits.ts';
import type { Job } from '../model/job.ts';
import { type Opening, openingColumns, openingOf, skipLocked } from './rows.ts';
import { admit, holdsKey, holdsOnlyKey, holdsSlot, holdUp } from './states.ts';

// Jobs with one key for one service run in the order of sending, from the time on at which they are due. Senders neither look
// at other jobs nor lock them: a claim finds the jobs that have to wait. Should two instances claim jobs of one key at
// the same moment, a unique index rejects the second.

/** The entry of a job that holds up `job`, or null. */
export const leaderOfJob: Sql = sql`coalesce(
	(select other.entry from flotilla_jobs as other
		where other.service = job.service and other.ordering_key = job.ordering_key
			and other.${holdsSlot} and other.ordering_key is not null),
	(select earlier.entry from flotilla_jobs as earlier
		where earlier.service = job.service and earlier.ordering_key = job.ordering_key
			and earlier.${holdsOnlyKey} and earlier.entry < job.entry
		limit 1))`;

/**
 * Puts some of the jobs that wait for others behind them. Skips those that other transactions are changing.
 *
 * @param leaders The entries of the others.
 * @returns The number of jobs that it has moved.
 */
export async function putBehind(
	session: SqlSession,
	leaders: readonly number[],
	dialect: Dialect,
): Promise<number> {
	// Changes nothing, but conflicts with transactions that let a leader go: they must see its followers.
	const { rows } = await session.query(sql`
		update flotilla_jobs set state = state where entry in (
			select entry from flotilla_jobs
			where entry in (${list(leaders)}) and ${holdsKey} ${skipLocked(dialect)})
		returning entry`);
	const { changes } = await session.query(sql`
		update flotilla_jobs set state = ${holdUp.to} where entry in (
			select job.entry from flotilla_jobs as leader join flotilla_jobs as job
				on job.service = leader.service and job.ordering_key = leader.ordering_key
				and job.${holdUp.from}
				and job.entry > case when leader.${holdsSlot} then 0 else leader.entry end
			where leader.entry in (${list(rows.map(({ entry }) => Number(entry)))})
			limit ${jobLimits.orderingBatchSize} ${skipLocked(dialect)})`);
	return changes;
}

/** Lets the next job of a key wait for its call. Called in the transaction in which another one has gone. */
export async function admitNext(
	session: SqlSession,
	{ service, orderingKey }: Pick<Job, 'service' | 'orderingKey'>,
): Promise<readonly Opening[]> {
	if (orderingKey === undefined) return [];
	const { rows } = await session.query(sql`
		update flotilla_jobs set state = ${admit.to} where ${admit.from} and entry = (
			select min(entry) from flotilla_jobs
			where service = ${service} and ordering_key = ${orderingKey} and ${admit.from})
		returning ${openingColumns}`);
	return rows.map(openingOf);
}

/** Deletes jobs, and admits the next ones of their keys. */
export async function deleteJobs(
	session: SqlSession,
	condition: Sql,
): Promise<{ readonly count: number; readonly openings: readonly Opening[] }> {
	const { rows } = await session.query(sql`
		delete from flotilla_jobs where ${condition} returning service, ordering_key`);
	const keyed = rows.filter((row) => row.ordering_key !== null);
	const keys = new Map(keyed.map((row) => [`${row.service} ${row.ordering_key}`, row]));
	const admitted = [...keys.values()].map((row) =>
		admitNext(session, { service: String(row.service), orderingKey: String(row.ordering_key) }),
	);
	return { count: rows.length, openings: (await Promise.all(admitted)).flat() };
}
