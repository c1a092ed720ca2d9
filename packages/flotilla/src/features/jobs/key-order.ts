import { list, type Sql, sql } from '../../database/sql.ts';
import type { SqlSession } from '../../host/database.ts';
import type { Job, NewJob } from './job.ts';
import { jobLimits } from './limits.ts';

// Jobs with one key for one service run in the order of sending, from the time on at which they are due:
//
//   delayed ── is due ──> waiting ── an earlier one is waiting or failed ──> behind
//                            ^──────────── that one has gone ──────────────────┘
//
// Only waiting jobs are read, so a long queue behind one job costs the others nothing. Senders neither look
// at other jobs nor lock them: the dispatcher finds a job that has to wait for another one when it reads it.

/** The first state of a job. */
export function firstState({ orderingKey, due }: NewJob): 'delayed' | 'waiting' {
	return orderingKey !== undefined && due !== 'now' ? 'delayed' : 'waiting';
}

/** The entry of an earlier job that holds up `job`, or null. */
export const leaderOfJob: Sql = sql`(
	select earlier.entry from flotilla_jobs as earlier
	where earlier.service = job.service and earlier.ordering_key = job.ordering_key
		and earlier.state in ('waiting', 'parked') and earlier.entry < job.entry
	limit 1)`;

/** Lets some of the delayed jobs that are due now take their places. */
export async function admitDelayed(session: SqlSession, now: Sql): Promise<void> {
	await session.query(sql`
		update flotilla_jobs set state = 'waiting' where state = 'delayed' and entry in (
			select entry from flotilla_jobs
			where state = 'delayed' and priority in (0, 1) and due_ms <= ${now}
			limit ${jobLimits.orderingBatchSize})`);
}

/** Puts some of the jobs that wait for others behind them. @param leaders The entries of the others. */
export async function putBehind(session: SqlSession, leaders: readonly number[]): Promise<void> {
	// Changes nothing, but conflicts with transactions that let a leader go: they must see its followers.
	const { rows } = await session.query(sql`
		update flotilla_jobs set state = state
		where entry in (${list(leaders.slice(0, jobLimits.readBatchSize))}) and state in ('waiting', 'parked')
		returning entry`);
	await session.query(sql`
		update flotilla_jobs set state = 'behind' where state = 'waiting' and entry in (
			select job.entry from flotilla_jobs as leader join flotilla_jobs as job
				on job.service = leader.service and job.ordering_key = leader.ordering_key
				and job.state = 'waiting' and job.entry > leader.entry
			where leader.entry in (${list(rows.map(({ entry }) => Number(entry)))})
			limit ${jobLimits.orderingBatchSize})`);
}

/** Lets the next job of a key wait for its call. Called in the transaction in which another one has gone. */
export async function admitNext(
	session: SqlSession,
	{ service, orderingKey }: Pick<Job, 'service' | 'orderingKey'>,
): Promise<void> {
	if (orderingKey === undefined) return;
	await session.query(sql`
		update flotilla_jobs set state = 'waiting' where state = 'behind' and entry = (
			select min(entry) from flotilla_jobs
			where service = ${service} and ordering_key = ${orderingKey} and state = 'behind')`);
}
