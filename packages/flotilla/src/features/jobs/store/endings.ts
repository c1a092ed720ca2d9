import { issue } from '../../../database/session/issue.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { type Awaiting, checkDelayMs, type Decision, type Job } from '../model/job.ts';
import { nextRun, type Schedule } from '../model/schedule.ts';
import type { Worker } from './claim.ts';
import { handOver, runColumns } from './handover.ts';
import { admitNext, deleteJobs, firstState } from './key-order.ts';
import { type Opening, openingColumns, openingOf } from './rows.ts';

/** The end of an attempt, which has yet to be recorded. */
export interface Ending {
	readonly job: Job;
	readonly decision: Decision | Awaiting;
	/** The last progress, as JSON. */
	readonly progress: string | undefined;
	readonly schedule: Schedule | undefined;
}

/** The values of `flotilla_jobs.state` after a call. Users never see them. */
const storedStates = { retrying: 'waiting', failed: 'parked', rejected: 'refused' } as const;

const unclaimed = sql`worker = null, started_ms = null, check_ms = null, place = null, takeovers = 0`;

/**
 * Records what becomes of jobs, except those that another instance has taken over or an operator has discarded. The
 * ordinary ones take one statement together, and no round trip.
 *
 * @param missedRuns The limit of that name.
 */
export async function recordEndings(
	session: SqlSession,
	endings: readonly Ending[],
	{ worker, missedRuns }: { readonly worker: Worker; readonly missedRuns: number },
): Promise<readonly Opening[]> {
	const { ordinary = [], others = [] } = Object.groupBy(endings, ({ job, decision, schedule }) =>
		decision.state === 'ended' && schedule === undefined && job.orderingKey === undefined
			? 'ordinary'
			: 'others',
	);
	if (ordinary.length > 0) {
		const ids = list(ordinary.map(({ job }) => job.id));
		issue(session, sql`delete from flotilla_jobs where id in (${ids}) and ${isOf(worker)}`);
	}
	if (others.length === 0) return [];
	const { rows } = await session.query(sql`select ${worker.now} as now`);
	const time = { nowMs: Number(rows[0]?.now), missedRuns };
	return (await Promise.all(others.map((ending) => record(session, ending, worker, time)))).flat();
}

/** Stores the progress of a running job. */
export function recordProgress(
	session: SqlSession,
	job: Job,
	progress: string,
	worker: Worker,
): void {
	issue(
		session,
		sql`update flotilla_jobs set progress = ${progress} where ${isUnchanged(job, worker)}`,
	);
}

/** Returns jobs to their places in line that a worker has claimed and never started. */
export function releaseUnstarted(
	session: SqlSession,
	ids: readonly string[],
	worker: Worker,
): Promise<readonly Opening[]> {
	return release(session, sql`id in (${list(ids)}) and ${isOf(worker)}`, 0);
}

/** Returns the jobs of a worker to their places in line, unless it has a lease. */
export function takeOver(session: SqlSession, worker: string): Promise<readonly Opening[]> {
	const isGone = sql`not exists (select 1 from flotilla_leases where name = ${worker})`;
	return release(session, sql`worker = ${worker} and ${isGone}`, 1);
}

async function release(
	session: SqlSession,
	condition: Sql,
	takeovers: number,
): Promise<readonly Opening[]> {
	const { rows } = await session.query(sql`
		update flotilla_jobs set
			worker = null, takeovers = takeovers + ${takeovers},
			started_ms = case when check_ms is not null then started_ms end
		where ${condition} returning id, is_cancelled, ${runColumns}, ${openingColumns}`);
	const cancelled = rows.filter((row) => Number(row.is_cancelled) === 1 && row.check_ms === null);
	const deletions = await Promise.all(cancelled.map((row) => deleteUnfinished(session, row)));
	return [...rows.map(openingOf), ...deletions.flat()];
}

/** Deletes a cancelled job that would run again. */
async function deleteUnfinished(session: SqlSession, row: SqlRow): Promise<readonly Opening[]> {
	const inherited = await handOver(session, row);
	return [...inherited, ...(await deleteJobs(session, sql`id = ${String(row.id)}`)).openings];
}

async function record(
	session: SqlSession,
	{ job, decision, progress, schedule }: Ending,
	worker: Worker,
	time: { readonly nowMs: number; readonly missedRuns: number },
): Promise<readonly Opening[]> {
	const { nowMs } = time;
	const unchanged = isUnchanged(job, worker);
	if (decision.state === 'awaiting') {
		const checkMs = nowMs + checkDelayMs(nowMs - (job.sagaSinceMs ?? nowMs));
		const changes = sql`worker = null, check_ms = ${checkMs}, error = ${decision.error}`;
		issue(session, sql`update flotilla_jobs set ${changes} where ${unchanged}`);
		return [{ checkMs }];
	}
	if (schedule !== undefined) {
		const run = nextRun(schedule, job, decision, time);
		const isRetry = decision.state === 'retrying' && run.idempotencyKey === job.idempotencyKey;
		const state = isRetry ? 'waiting' : firstState({ ...job, due: { atMs: run.dueMs } });
		const changes = sql`state = ${state}, due_ms = ${run.dueMs}, attempts = ${run.attempts}, error = ${run.error},
			progress = ${isRetry ? progress : undefined}, idempotency_key = ${run.idempotencyKey}, run_ms = ${run.runMs}`;
		return putBack(session, job, { unchanged, changes, holdsKey: isRetry });
	}
	if (decision.state === 'ended') return (await deleteJobs(session, unchanged)).openings;
	const { state, delayMs, attempts, error } = decision;
	const changes = sql`state = ${storedStates[state]}, due_ms = ${nowMs + delayMs}, attempts = ${attempts},
		error = ${error}, progress = ${progress}`;
	return putBack(session, job, { unchanged, changes, holdsKey: state !== 'rejected' });
}

/** Keeps a job for later, unless it was cancelled while it ran. */
async function putBack(
	session: SqlSession,
	job: Job,
	{
		unchanged,
		changes,
		holdsKey,
	}: { readonly unchanged: Sql; readonly changes: Sql; readonly holdsKey: boolean },
): Promise<readonly Opening[]> {
	const { rows } = await session.query(sql`
		update flotilla_jobs set ${unclaimed}, ${changes} where ${unchanged}
		returning id, is_cancelled, ${runColumns}, ${openingColumns}`);
	const [row] = rows;
	if (row === undefined) return [];
	if (Number(row.is_cancelled) === 1) {
		if (holdsKey) return deleteUnfinished(session, row);
		return (await deleteJobs(session, sql`id = ${job.id}`)).openings;
	}
	const own = row.state === 'waiting' || row.state === 'delayed' ? [openingOf(row)] : [];
	return holdsKey ? own : [...own, ...(await admitNext(session, job))];
}

/** An expression keeps PostgreSQL from using the index of workers, which may be full of dead rows. */
function isOf({ name }: Worker): Sql {
	return sql`coalesce(worker, '') = ${name}`;
}

/** Holds for one claim only: the same worker may have claimed the job again. */
function isUnchanged({ id, idempotencyKey, attempts, takeovers }: Job, worker: Worker): Sql {
	return sql`id = ${id} and ${isOf(worker)} and idempotency_key = ${idempotencyKey}
		and attempts = ${attempts} and takeovers = ${takeovers}`;
}
