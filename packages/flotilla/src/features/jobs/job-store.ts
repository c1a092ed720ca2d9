import { madeKeys } from '../../call/made-keys.ts';
import { issue } from '../../database/issue.ts';
import { list, type Sql, sql } from '../../database/sql.ts';
import type { SqlRow, SqlSession } from '../../host/database.ts';
import { longestRetryDelayMs, storablePolicy } from '../../work/retry-policy.ts';
import type { Decision, Job, NewJob } from './job.ts';
import { admitNext, firstState, leaderOfJob } from './key-order.ts';
import { jobLimits } from './limits.ts';

/** Rows per insert statement, to save round trips. */
const rowsAtOnce = 100;

/** The values of `flotilla_jobs.state` after a call. Stored spelling; users never see them. */
const storedStates = { retrying: 'waiting', failed: 'parked', rejected: 'refused' } as const;

/** The state of a rejected job, as an SQL literal. */
export const storedRejected: Sql = sql`'refused'`; // Stored spelling

const priorities = ['normal', 'background'] as const;

/** Inserts jobs in the transaction that sends them. @param now The present, as a piece of SQL. */
export function insertJobs(session: SqlSession, jobs: readonly NewJob[], now: Sql): void {
	for (let first = 0; first < jobs.length; first += rowsAtOnce) {
		const rows = jobs.slice(first, first + rowsAtOnce).map((job) => rowOf(job, now));
		issue(
			session,
			sql`
			insert into flotilla_jobs (id, service, operation, ordering_key, input, context,
				idempotency_key, priority, state, due_ms, attempts, error, sent_at_ms, schema_version, retry)
			values ${rows.reduce((left, row) => sql`${left}, ${row}`)}`,
		);
	}
}

function rowOf(job: NewJob, now: Sql): Sql {
	const { id, service, operation, orderingKey, input, context, due, sentAtMs } = job;
	const priority = priorities.indexOf(job.priority);
	return sql`(${id}, ${service}, ${operation}, ${orderingKey}, ${input}, ${context},
		${`${madeKeys.job}${id}`}, ${priority}, ${firstState(job)}, ${dueMsOf(due, now)}, 0, '', ${sentAtMs},
		${job.schemaVersion}, ${job.retry && JSON.stringify(storablePolicy(job.retry))})`;
}

/** 0 for a job that is due at once: then it is due even if a clock is set back. */
function dueMsOf(due: NewJob['due'], now: Sql): Sql {
	if (due === 'now') return sql`0`;
	return 'atMs' in due ? sql`${due.atMs}` : sql`${now} + ${due.afterMs}`;
}

const columns = sql`entry, id, service, operation, ordering_key, input, context, idempotency_key,
	priority, due_ms, attempts, sent_at_ms, schema_version, retry`;

/** The due jobs, and the time until another one is due. */
export interface DueJobs {
	readonly jobs: readonly Job[];
	/** The entries of jobs that hold up others, which were read but cannot run. */
	readonly leaders: readonly number[];
	readonly nowMs: number;
	/**
	 * The milliseconds until the next job is due; `Infinity` when there is none. At most 0 when delayed jobs
	 * with a key are due and have yet to take their places.
	 */
	readonly nextMs: number;
}

/**
 * Reads due jobs, but none that an earlier one with its key for the same service holds up.
 *
 * @param range.now The present, as a piece of SQL.
 * @param range.without The addresses of commands whose jobs are left out.
 * @param range.count How many are read at least, if there are so many.
 */
export async function readDueJobs(
	session: SqlSession,
	range: { readonly now: Sql; readonly without: readonly string[]; readonly count: number },
): Promise<DueJobs> {
	const { now, without, count } = range;
	const others = without.length === 0 ? sql`` : sql`and operation not in (${list(without)})`;
	const dueWithin = (due: Sql, priority: number): Sql => sql`
		select * from (
			select ${columns}, ${leaderOfJob} as leader from flotilla_jobs as job
			where state = 'waiting' and priority = ${priority} and ${due} ${others}
			order by due_ms, entry limit ${count}) as part`;
	// Separately, so that neither those that come at once nor those that were delayed wait for all others.
	const parts = priorities.flatMap((_, priority) => [
		dueWithin(sql`due_ms = 0`, priority),
		dueWithin(sql`due_ms > 0 and due_ms <= ${now}`, priority),
	]);
	const due = await session.query(allOf(parts));
	const times = priorities.flatMap((_, priority) => [
		sql`select min(due_ms) as due_ms from flotilla_jobs
			where state = 'waiting' and priority = ${priority} and due_ms > ${now}`,
		sql`select min(due_ms) as due_ms from flotilla_jobs
			where state = 'delayed' and priority = ${priority}`,
	]);
	const next = await session.query(sql`
		select ${now} as now, (select min(due_ms) from (${allOf(times)}) as times) as next`);
	const { now: present, next: time = null } = next.rows[0] ?? {};
	const nowMs = Number(present);
	return {
		jobs: due.rows.filter(({ leader }) => leader === null).map(toJob),
		leaders: [
			...new Set(due.rows.flatMap(({ leader }) => (leader === null ? [] : Number(leader)))),
		],
		nowMs,
		nextMs: time === null ? Infinity : Number(time) - nowMs,
	};
}

function allOf(parts: readonly Sql[]): Sql {
	return parts.reduce((left, part) => sql`${left} union all ${part}`);
}

/**
 * Makes the jobs that have failed due now, and those with a key that were due before a clock was set back:
 * they hold up others. A delay that the job's own policy has chosen stays.
 */
export async function retryFailed(session: SqlSession, now: Sql): Promise<void> {
	await session.query(sql`
		update flotilla_jobs set due_ms = ${now}
		where state in ('waiting', 'behind') and due_ms > ${now}
			and (attempts > 0 or ordering_key is not null)
			and (attempts = 0 or retry is null or due_ms > ${now} + ${longestRetryDelayMs})`);
}

/** The entry of the newest job; 0 if there is none. */
export async function newestEntry(session: SqlSession): Promise<number> {
	const { rows } = await session.query(sql`select max(entry) as entry from flotilla_jobs`);
	return Number(rows[0]?.entry ?? 0);
}

/** Records what becomes of a job, unless another instance or an operator has changed it concurrently. */
export async function recordDecision(
	session: SqlSession,
	job: Job,
	decision: Decision,
	now: Sql,
): Promise<void> {
	const unchanged = sql`id = ${job.id} and idempotency_key = ${job.idempotencyKey}`;
	if (decision.state === 'ended') {
		await session.query(sql`delete from flotilla_jobs where ${unchanged}`);
		return admitNext(session, job);
	}
	const { state, delayMs, attempts, error } = decision;
	await session.query(sql`
		update flotilla_jobs
		set state = ${storedStates[state]}, due_ms = ${now} + ${delayMs}, attempts = ${attempts}, error = ${error}
		where ${unchanged} and attempts = ${job.attempts}`);
	if (state === 'rejected') await admitNext(session, job);
}

export async function hasJobs(session: SqlSession): Promise<boolean> {
	const { rows } = await session.query(sql`select 1 as found from flotilla_jobs limit 1`);
	return rows.length > 0;
}

/** The number of jobs by their state. */
export interface JobCounts {
	/** Those that could run now. */
	readonly due: number;
	/** Those whose time is yet to come. */
	readonly delayed: number;
	/** Those whose last attempt has failed, and that have another one. */
	readonly retrying: number;
	/** Those that wait for an operator. */
	readonly failed: number;
}

/** The state of a job as operators and metrics see it, a key of `JobCounts`. */
export const shownState = (now: Sql): Sql => sql`
	case when state in ('parked', ${storedRejected}) then 'failed' when attempts > 0 then 'retrying'
		when due_ms <= ${now} then 'due' else 'delayed' end`;

export async function countJobs(session: SqlSession, now: Sql): Promise<JobCounts> {
	const { rows } = await session.query(sql`
		select ${shownState(now)} as shown, count(*) as jobs from flotilla_jobs group by 1`);
	const counts = Object.fromEntries(rows.map(({ shown, jobs }) => [shown, Number(jobs)]));
	return { due: 0, delayed: 0, retrying: 0, failed: 0, ...counts };
}

/** Deletes some of the jobs that ended with a declared error long ago. */
export async function deleteRejected(
	session: SqlSession,
	now: Sql,
	retentionMs: number,
): Promise<void> {
	await session.query(sql`
		delete from flotilla_jobs where entry in (
			select entry from flotilla_jobs where state = ${storedRejected} and due_ms < ${now} - ${retentionMs}
			limit ${jobLimits.readBatchSize})`);
}

function toJob(row: SqlRow): Job {
	return {
		entry: Number(row.entry),
		id: String(row.id),
		service: String(row.service),
		operation: String(row.operation),
		orderingKey: row.ordering_key === null ? undefined : String(row.ordering_key),
		input: String(row.input),
		schemaVersion: Number(row.schema_version),
		context: String(row.context),
		idempotencyKey: String(row.idempotency_key),
		priority: priorities[Number(row.priority)] ?? 'background',
		retry: row.retry === null ? undefined : JSON.parse(String(row.retry)),
		dueMs: Number(row.due_ms),
		attempts: Number(row.attempts),
		sentAtMs: Number(row.sent_at_ms),
	};
}
