import { serverNow } from '../../../database/clocks/shared-clock.ts';
import { batched, rowSource } from '../../../database/rows/batched-rows.ts';
import { issue } from '../../../database/session/issue.ts';
import { setBased } from '../../../database/statements/set-based.ts';
import { commaSeparated, list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { BatchKind, SqlSession } from '../../../host/database.ts';
import { longestRetryDelayMs, storablePolicy } from '../../../work/retry-policy.ts';
import { jobLimits } from '../limits.ts';
import type { NewJob } from '../model/job.ts';
import { priorities } from '../model/job.ts';
import { firstState } from '../model/job-life.ts';
import { jobKeyPrefix, keyOfRun } from '../model/schedule.ts';
import { holdsSlot, isRejected, mayBeEarlier, shownState } from './states.ts';

/** Rows per insert statement, to save round trips. */
const rowsAtOnce = 100;

/** A new job with its place in line, if it is due, and the worker that claims it, if there is one. */
export type PlacedJob = NewJob & { readonly place?: number; readonly worker?: string };

/** Inserts jobs in the transaction that sends them. @param now The current time, as a piece of SQL. */
export function insertJobs(session: SqlSession, jobs: readonly PlacedJob[], now: Sql): void {
	for (let first = 0; first < jobs.length; first += rowsAtOnce) {
		const rows = jobs.slice(first, first + rowsAtOnce).map(rowOf);
		const values = rows.map((row) => valuesOf(row, now));
		const statement = sql`${intoJobs} values ${commaSeparated(values)}`;
		issue(session, batched(statement, { kind: newJobs, rows }));
	}
}

/** Inserts jobs with different job keys. Returns those that it has left out, because another job has their key. */
export async function insertUnlessTaken(
	session: SqlSession,
	jobs: readonly PlacedJob[],
	now: Sql,
): Promise<readonly PlacedJob[]> {
	const inserts = [];
	for (let first = 0; first < jobs.length; first += rowsAtOnce) {
		const values = jobs.slice(first, first + rowsAtOnce).map((job) => valuesOf(rowOf(job), now));
		inserts.push(
			session.query(sql`
				${intoJobs} values ${commaSeparated(values)} on conflict (job_key) where job_key is not null do nothing
				returning id`),
		);
	}
	const inserted = new Set(
		(await Promise.all(inserts)).flatMap(({ rows }) => rows.map(({ id }) => id)),
	);
	return jobs.filter(({ id }) => !inserted.has(id));
}

/** The idempotency key of a new job, or of the first run of a new schedule. */
export function firstKeyOf(job: NewJob): string {
	const runMs = firstRunMs(job);
	return runMs === undefined ? `${jobKeyPrefix}${job.id}` : keyOfRun(job.id, runMs);
}

function firstRunMs({ schedule, due }: NewJob): number | undefined {
	return schedule !== undefined && due !== 'now' && 'atMs' in due ? due.atMs : undefined;
}

const intoJobs = sql`
	insert into flotilla_jobs (id, service, operation, ordering_key, input, context,
		idempotency_key, priority, state, due_ms, failed_attempts, error, sent_at_ms, schema_version, retry,
		place, worker, started_ms, group_key, job_key, schedule, version, since_version, run_ms)`;

function rowOf(job: PlacedJob) {
	const { id, service, operation, input, context, due } = job;
	return {
		id,
		service,
		operation,
		ordering_key: job.orderingKey,
		input,
		context,
		idempotency_key: firstKeyOf(job),
		priority: priorities.indexOf(job.priority),
		state: firstState(due === 'now', job.worker !== undefined),
		// 0 for a job that is due at once: then it is due even if a clock is set back.
		at_ms: due === 'now' ? 0 : 'atMs' in due ? due.atMs : undefined,
		after_ms: due !== 'now' && 'afterMs' in due ? due.afterMs : undefined,
		sent_at_ms: job.sentAtMs,
		schema_version: job.schemaVersion,
		retry: job.retry && JSON.stringify(storablePolicy(job.retry)),
		place: job.place,
		worker: job.worker,
		started_ms: job.worker === undefined ? undefined : job.place,
		group_key: job.group,
		job_key: job.jobKey,
		schedule: job.schedule,
		version: job.versions.version,
		since_version: job.versions.since,
		run_ms: firstRunMs(job),
	};
}

type JobRow = ReturnType<typeof rowOf>;

function valuesOf(row: JobRow, now: Sql): Sql {
	const dueMs = row.at_ms ?? sql`${now} + ${row.after_ms}`;
	return sql`(${row.id}, ${row.service}, ${row.operation}, ${row.ordering_key}, ${row.input}, ${row.context},
		${row.idempotency_key}, ${row.priority}, ${row.state}, ${dueMs}, 0, '', ${row.sent_at_ms},
		${row.schema_version}, ${row.retry}, ${row.place}, ${row.worker}, ${row.started_ms},
		${row.group_key}, ${row.job_key}, ${row.schedule}, ${row.version}, ${row.since_version}, ${row.run_ms})`;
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
	place: 'bigint',
	worker: 'text',
	started_ms: 'bigint',
	group_key: 'text',
	job_key: 'text',
	schedule: 'text',
	version: 'bigint',
	since_version: 'bigint',
	run_ms: 'bigint',
});

const newJobs: BatchKind<JobRow> = {
	tables: ['flotilla_jobs'],
	write: (rows, dialect) => sql`
		${intoJobs}
		select id, service, operation, ordering_key, input, context, idempotency_key, priority, state,
			coalesce(at_ms, ${serverNow(dialect)} + after_ms), 0, '', sent_at_ms, schema_version, retry,
			place, worker, started_ms, group_key, job_key, schedule, version, since_version, run_ms
		from ${jobRows(rows, dialect)}`,
};

/**
 * Makes the jobs that have failed due now, and those with a key that were due before a clock was set back:
 * they hold up others. A delay that the job's own policy has chosen stays.
 */
export async function retryFailed(session: SqlSession, now: Sql): Promise<void> {
	await session.query(
		setBased(sql`
		update flotilla_jobs set due_ms = ${now}
		where ${mayBeEarlier} and due_ms > ${now}
			and (failed_attempts = 0 or retry is null or due_ms > ${now} + ${longestRetryDelayMs})`),
	);
}

export async function hasJobs(session: SqlSession): Promise<boolean> {
	const { rows } = await session.query(sql`select 1 as found from flotilla_jobs limit 1`);
	return rows.length > 0;
}

/** The number of jobs by their state. */
export interface JobCounts {
	/** Those that run, or could run now. */
	readonly due: number;
	/** Those whose time is yet to come. */
	readonly delayed: number;
	/** Those whose last attempt has failed, and that have another one. */
	readonly retrying: number;
	/** Those that wait for an operator. */
	readonly failed: number;
}

/** `due_ms` is 0 for a job without a delay, and `at` may lie in the past. */
const dueSince = sql`case when due_ms > sent_at_ms then due_ms else sent_at_ms end`;

/** Some jobs, counted. */
export interface CountedJobs extends JobCounts {
	/** The longest time for which one has been due without its first attempt. */
	readonly waitedMs: number;
	/** The entry after which more may follow. */
	readonly rest?: number | undefined;
}

/** Counts the next `jobLimits.countBatchSize` jobs after an entry. */
export async function countJobs(
	session: SqlSession,
	now: Sql,
	after: number,
): Promise<CountedJobs> {
	const { rows } = await session.query(sql`
		select ${shownState(now)} as shown, count(*) as jobs, max(entry) as last,
			${now} - min(case when not (${holdsSlot}) then ${dueSince} end) as waited_ms
		from (
			select entry, state, failed_attempts, due_ms, sent_at_ms, started_ms from flotilla_jobs
			where entry > ${after} order by entry limit ${jobLimits.countBatchSize}) as next
		group by 1`);
	const counts = Object.fromEntries(rows.map(({ shown, jobs }) => [shown, Number(jobs)]));
	const waitedMs = Number(rows.find(({ shown }) => shown === 'due')?.waited_ms ?? 0);
	const isFull = rows.reduce((sum, { jobs }) => sum + Number(jobs), 0) === jobLimits.countBatchSize;
	const rest = isFull ? Math.max(...rows.map(({ last }) => Number(last))) : undefined;
	return { due: 0, delayed: 0, retrying: 0, failed: 0, ...counts, waitedMs, rest };
}

/**
 * Deletes some of the jobs that ended with a declared error long ago.
 *
 * @param fromMs The result of the previous batch, or 0. Beside an open snapshot, the index keeps the entries before it.
 * @returns `undefined` if none is left.
 */
export async function deleteRejected(
	session: SqlSession,
	now: Sql,
	{ retentionMs, fromMs }: { readonly retentionMs: number; readonly fromMs: number },
): Promise<number | undefined> {
	const { rows } = await session.query(sql`
		select entry, due_ms from flotilla_jobs where ${isRejected} and due_ms >= ${fromMs} and due_ms < ${now} - ${retentionMs}
		order by due_ms limit ${jobLimits.sweepBatchSize}`);
	if (rows.length === 0) return undefined;
	// An operator may have retried one. With a subquery, or a plain comparison, PostgreSQL may read all rejected jobs.
	await session.query(sql`
		delete from flotilla_jobs
		where entry in (${list(rows.map(({ entry }) => Number(entry)))}) and coalesce(state, '') = 'rejected'`);
	return rows.length === jobLimits.sweepBatchSize ? Number(rows.at(-1)?.due_ms) : undefined;
}
