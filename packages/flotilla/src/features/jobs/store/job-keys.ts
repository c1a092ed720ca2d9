import { sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import type { CancelledJob } from '../../../service/job-keys.ts';
import { nextState } from '../model/job-life.ts';
import { runColumns } from './handover.ts';
import { deleteJobs } from './key-order.ts';
import { type Opening, openingColumns, stateOf } from './rows.ts';
import { cancel, hasFailed, holdsSlot } from './states.ts';

// A unique index allows one row for each `job_key`. These functions run in the transactions of users, and lock that row:
// a claim skips it until they end, and a claim that came first makes them run again, or wait.

interface Cancellation {
	readonly found: CancelledJob;
	readonly openings: readonly Opening[];
	/** The row of a job that had not started. */
	readonly deleted?: SqlRow;
}

/**
 * Cancels the job with a key. One that has started only loses the key, and is deleted when its attempt ends.
 *
 * @param hasSuccessor Whether a schedule replaces it.
 */
export async function cancelJob(
	session: SqlSession,
	jobKey: string,
	hasSuccessor = false,
): Promise<Cancellation> {
	// A statement that waits for a row sees its new version, so each row is locked before the decision about it.
	const { rows } = await session.query(sql`
		update flotilla_jobs set job_key = null, is_cancelled = 1,
			successor_key = case when schedule is not null then ${hasSuccessor ? jobKey : undefined} end
		where job_key = ${jobKey}
		returning id, ${runColumns}, ${openingColumns}`);
	const [row] = rows;
	if (row === undefined) return { found: 'none', openings: [] };
	if (nextState(stateOf(row), 'cancel') === undefined) return { found: 'running', openings: [] };
	const { openings } = await deleteJobs(session, sql`id = ${String(row.id)} and ${cancel.from}`);
	return { found: 'cancelled', openings, deleted: row };
}

/**
 * Whether a job with the key will start after this transaction, and so see its changes. It takes over the idempotency key of
 * the dropped job: an earlier attempt may have committed, and a retry with its key would only repeat that response.
 */
export async function keepJob(
	session: SqlSession,
	jobKey: string,
	idempotencyKey: string,
): Promise<boolean> {
	const { changes } = await session.query(sql`
		update flotilla_jobs set idempotency_key = case when schedule is null then ${idempotencyKey} else idempotency_key end
		where job_key = ${jobKey} and not (${hasFailed})
			and (not (${holdsSlot}) or schedule is not null)`);
	return changes > 0;
}
