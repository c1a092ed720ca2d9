import { issue } from '../../../database/session/issue.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { isAlive } from '../../../work/workers.ts';
import { type Ending, type SettlementTime, settle } from '../model/ending.ts';
import type { Job } from '../model/job.ts';
import { holds, type JobState, nextState } from '../model/job-life.ts';
import type { Run } from '../model/schedule.ts';
import type { Worker } from './claim.ts';
import { handOver, runColumns } from './handover.ts';
import { admitNext, deleteJobs } from './key-order.ts';
import { type Opening, openingColumns, openingOf, stateOf } from './rows.ts';
import { release } from './states.ts';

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
	return releaseJobs(session, sql`id in (${list(ids)}) and ${isOf(worker)}`, 0);
}

/** Returns the jobs of a worker to their places in line, unless it is alive. */
export function takeOver(session: SqlSession, worker: string): Promise<readonly Opening[]> {
	return releaseJobs(session, sql`worker = ${worker} and not ${isAlive(worker)}`, 1);
}

async function releaseJobs(
	session: SqlSession,
	condition: Sql,
	takeovers: number,
): Promise<readonly Opening[]> {
	const { rows } = await session.query(sql`
		update flotilla_jobs set
			state = ${release.to}, worker = null, takeovers = takeovers + ${takeovers},
			started_ms = case when state = 'checking' then started_ms end
		where ${condition} returning id, is_cancelled, ${runColumns}, ${openingColumns}`);
	const cancelled = rows.filter(
		(row) => Number(row.is_cancelled) === 1 && !holds(stateOf(row), 'slot'),
	);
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
	ending: Ending,
	worker: Worker,
	time: SettlementTime,
): Promise<readonly Opening[]> {
	const { job } = ending;
	const unchanged = isUnchanged(job, worker);
	const settlement = settle(ending, time);
	if (settlement.event === 'complete') return (await deleteJobs(session, unchanged)).openings;
	const state = nextState(job.state, settlement.event) as JobState;
	if (settlement.event !== 'await')
		return putBack(session, job, { ...settlement, state }, unchanged);
	const { checkMs, error } = settlement;
	issue(
		session,
		sql`update flotilla_jobs set state = ${state}, worker = null, check_ms = ${checkMs}, error = ${error} where ${unchanged}`,
	);
	return [{ checkMs }];
}

/** Keeps a job for later, unless it was cancelled while it ran. */
async function putBack(
	session: SqlSession,
	job: Job,
	next: Run & Pick<Ending, 'progress'> & { readonly state: JobState },
	unchanged: Sql,
): Promise<readonly Opening[]> {
	const { state, dueMs, attempts, error, progress, idempotencyKey, runMs } = next;
	const { rows } = await session.query(sql`
		update flotilla_jobs set ${unclaimed}, state = ${state}, due_ms = ${dueMs}, failed_attempts = ${attempts},
			error = ${error}, progress = ${progress}, idempotency_key = ${idempotencyKey}, run_ms = ${runMs}
		where ${unchanged} returning id, is_cancelled, ${runColumns}, ${openingColumns}`);
	const [row] = rows;
	if (row === undefined) return [];
	const holdsKey = holds(state, 'key');
	if (Number(row.is_cancelled) === 1) {
		if (holdsKey) return deleteUnfinished(session, row);
		return (await deleteJobs(session, sql`id = ${job.id}`)).openings;
	}
	const own = nextState(state, 'fallDue') === undefined ? [] : [openingOf(row)];
	return holdsKey ? own : [...own, ...(await admitNext(session, job))];
}

/** An expression keeps PostgreSQL from using the index of workers, which may be full of dead rows. */
function isOf({ name }: Worker): Sql {
	return sql`coalesce(worker, '') = ${name}`;
}

/** Holds for one claim only: the same worker may have claimed the job again. */
function isUnchanged({ id, idempotencyKey, attempts, takeovers }: Job, worker: Worker): Sql {
	return sql`id = ${id} and ${isOf(worker)} and idempotency_key = ${idempotencyKey}
		and failed_attempts = ${attempts} and takeovers = ${takeovers}`;
}
