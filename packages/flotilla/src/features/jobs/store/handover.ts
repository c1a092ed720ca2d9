import { type Sql, type SqlParameter, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { nextState } from '../model/job-life.ts';
import { type Opening, openingColumns, openingOf } from './rows.ts';
import { inherit } from './states.ts';

// A schedule that replaces another one inherits the run that the other one still owes: at once if that run waits, and
// after its attempt if it is running. The run keeps its idempotency key, because an earlier attempt may have taken effect.

/** The columns that `handOver` reads, beside `openingColumns`. */
export const runColumns: Sql = sql`idempotency_key, run_ms, versioned_key, failed_attempts, takeovers, error, progress, schedule, successor_key`;

/** Whether a job that nobody runs is a schedule whose run is due, or waits for a retry. */
export function owesRun(row: SqlRow, nowMs: number): boolean {
	const hasBegun = Number(row.failed_attempts) + Number(row.takeovers) > 0;
	return row.schedule !== null && (hasBegun || Number(row.due_ms) <= nowMs);
}

/** Gives the run of a replaced schedule to its successor, if it has one. As always, a later run replaces a retry unless `missed` is `all`. */
export async function handOver(session: SqlSession, run: SqlRow): Promise<readonly Opening[]> {
	if (run.successor_key === null) return [];
	const dueMs = Number(run.due_ms);
	const {
		idempotency_key,
		run_ms,
		versioned_key,
		place,
		failed_attempts,
		takeovers,
		error,
		progress,
		successor_key,
	} = run as Readonly<Record<string, SqlParameter>>;
	const state = nextState(
		'delayed',
		run.state === 'delayed' ? 'replan' : 'inherit',
		place !== null,
	);
	const { rows } = await session.query(sql`
		update flotilla_jobs set idempotency_key = ${idempotency_key}, run_ms = ${run_ms},
			versioned_key = ${versioned_key}, due_ms = ${dueMs}, place = ${place},
			state = ${state}, failed_attempts = ${failed_attempts},
			takeovers = ${takeovers}, error = ${error}, progress = ${progress}
		where job_key = ${successor_key} and schedule is not null and ${inherit.from}
			and (due_ms >= ${dueMs} or schedule like '%"missed":"all"%')
		returning ${openingColumns}`);
	return rows.map(openingOf);
}
