// The changes that operators make to jobs.

import type { BulkTable } from '../../../admin/bulk-table.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import type { JobAction, JobFilter } from '../admin/admin-contract.ts';
import { jobKeyPrefix } from '../model/schedule.ts';
import { deleteJobs } from './key-order.ts';
import { matches } from './listing.ts';
import { cancel, hasFailed, isDelayed, isFailing, isRejected, retry } from './states.ts';

/** Selects and changes jobs in bulk. */
export const jobTable: BulkTable<JobAction, JobFilter> = {
	matching: ({ action, filter }, now) => {
		// A retry after an outage must not send next month's reminders.
		const isMeant = filter.state === 'delayed' ? sql`` : sql`and ${isFailing}`;
		// Nor must a discard of failed runs end the schedules of customers.
		const isOnce = sql`${allowsDiscard} and schedule is null`;
		const allowed = action === 'retry' ? sql`${allowsRetry(now)} ${isMeant}` : isOnce;
		return sql`
			select id, sent_at_ms as created_at_ms from flotilla_jobs
			where ${allowed} and ${matches(filter, now)}`;
	},
	actions: { retry: retryJobs, discard: discardJobs },
};

/** A delayed job with a key does not hold that key until it is in line, so a retry changes it even after its time. */
const allowsRetry = (now: Sql): Sql =>
	sql`(${retry.from} and (${hasFailed} or due_ms > ${now} or ${isDelayed} and ordering_key is not null))`;

/**
 * Makes jobs due now, unless they are. A job keeps its idempotency key, because one of its calls may have taken effect.
 * After a declared error none has, and the old key would only replay that error.
 *
 * @returns The ids that it has changed.
 */
export async function retryJobs(
	session: SqlSession,
	ids: readonly string[],
	now: Sql,
): Promise<readonly string[]> {
	const { rows } = await session.query(sql`
		update flotilla_jobs set
			idempotency_key = case when ${isRejected} or failed_attempts = 0
				then ${jobKeyPrefix} || id || ' ' || cast(${now} as text) else idempotency_key end,
			run_ms = case when run_ms is not null and (${isRejected} or failed_attempts = 0) then ${now} else run_ms end,
			failed_attempts = case when ${isRejected} or failed_attempts = 0 then 0 else 1 end,
			operator_retries = operator_retries + case when state = 'failed' then 1 else 0 end,
			state = ${retry.to}, due_ms = 0
		where id in (${list(ids)}) and ${allowsRetry(now)}
		returning id`);
	return rows.map(({ id }) => String(id));
}

/** A schedule would come back at the next start, so it stays. */
const allowsDiscard = sql`id not like 'every/%'`;

/**
 * Deletes jobs, and lets the next ones of their keys run. One that has started keeps its key and its slot, and is deleted when
 * its attempt ends.
 *
 * @returns The ids that it has changed.
 */
export async function discardJobs(
	session: SqlSession,
	ids: readonly string[],
): Promise<readonly string[]> {
	const { rows } = await session.query(sql`
		update flotilla_jobs set job_key = null, is_cancelled = 1 where id in (${list(ids)}) and ${allowsDiscard}
		returning id`);
	await deleteJobs(session, sql`id in (${list(ids)}) and is_cancelled = 1 and ${cancel.from}`);
	return rows.map(({ id }) => String(id));
}
