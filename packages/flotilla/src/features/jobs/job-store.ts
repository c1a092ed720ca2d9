import { madeKeys } from '../../call/made-keys.ts';
import { batched, rowSource } from '../../database/batched-rows.ts';
import { issue } from '../../database/issue.ts';
import { serverNow } from '../../database/shared-clock.ts';
import { list, type Sql, sql } from '../../database/sql.ts';
import type { BatchKind, SqlRow, SqlSession } from '../../host/database.ts';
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
		const rows = jobs.slice(first, first + rowsAtOnce).map(rowOf);
		const values = rows.map((row) => valuesOf(row, now));
		const statement = sql`${intoJobs} values ${values.reduce((left, row) => sql`${left}, ${row}`)}`;
		issue(session, batched(statement, { kind: newJobs, rows }));
	}
}

const intoJobs = sql`
	insert into flotilla_jobs (id, service, operation, ordering_key, input, context,
		idempotency_key, priority, state, due_ms, attempts, error, sent_at_ms, schema_version, retry)`;

function rowOf(job: NewJob) {
	const { id, service, operation, input, context, due } = job;
	return {
		id,
		service,
		operation,
		ordering_key: job.orderingKey,
		input,
		context,
		idempotency_key: `${madeKeys.job}${id}`,
		priority: priorities.indexOf(job.priority),
		state: firstState(job),
		// 0 for a job that is due at once: then it is due even if a clock is set back.
		at_ms: due === 'now' ? 0 : 'atMs' in due ? due.atMs : undefined,
		after_ms: due !== 'now' && 'afterMs' in due ? due.afterMs : undefined,
		sent_at_ms: job.sentAtMs,
		schema_version: job.schemaVersion,
		retry: job.retry && JSON.stringify(storablePolicy(job.retry)),
	};
}

type JobRow = ReturnType<typeof rowOf>;

function valuesOf(row: JobRow, now: Sql): Sql {
	const dueMs = row.at_ms ?? sql`${now} + ${row.after_ms}`;
	return sql`(${row.id}, ${row.service}, ${row.operation}, ${row.ordering_key}, ${row.input}, ${row.context},
		${row.idempotency_key}, ${row.priority}, ${row.state}, ${dueMs}, 0, '', ${row.sent_at_ms},
		${row.schema_version}, ${row.retry})`;
}

const jobRows = rowSource<JobRow>({
	id: 'text',
	service: 'text',
	operation: 'text',
	ordering_key: 'text',
	input: 'text',
	context: 'text',
	idempotency_key: 'text',
	priority: 'bigint',
	state: 'text',
	at_ms: 'bigint',
	after_ms: 'bigint',
	sent_at_ms: 'bigint',
	schema_version: 'bigint',
	retry: 'text',
});

const newJobs: BatchKind<JobRow> = {
	tables: /flotilla_jobs/,
	insert: (rows, dialect) => sql`
		${intoJobs}
		select id, service, operation, ordering_key, input, context, idempotency_key, priority, state,
			coalesce(at_ms, ${serverNow(dialect)} + after_ms), 0, '', sent_at_ms, schema_version, retry
		from ${jobRows(rows, dialect)}`,
};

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
