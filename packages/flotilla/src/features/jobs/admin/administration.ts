import { type Administration, administerServices } from '../../../admin/administer.ts';
import {
	type AdministeredQueue,
	changeQueue,
	readQueue,
} from '../../../admin/administered-queue.ts';
import { applyToRows, type BulkTable, selectRows } from '../../../admin/bulk-table.ts';
import type { FailedWork } from '../../../admin/failed-work.ts';
import {
	type FailedWorkStores,
	failedWorkStores,
	type StoreFilter,
	stillFailed,
} from '../../../admin/failed-work-store.ts';
import {
	conditionOf,
	contains,
	endsWith,
	isCommand,
	whether,
} from '../../../admin/filter-conditions.ts';
import type { Listing, Pager } from '../../../admin/page.ts';
import { isOfAnyTenant } from '../../../database/migrations/tenant-ids.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { commandOfRow } from '../../../service/stored-commands.ts';
import { enqueuedPrefix, isScheduled, jobKeyPrefix } from '../model/schedule.ts';
import { deleteJobs } from '../store/key-order.ts';
import { shownState, storedRejected } from '../store/queue.ts';
import {
	type JobAction,
	type JobDetails,
	type JobFilter,
	type JobSummary,
	JobsAdmin,
} from './admin-contract.ts';

/** Implements `JobsAdmin`. @param queues By name of the service. */
export function administerJobs(queues: ReadonlyMap<string, AdministeredQueue>): Administration {
	return administerServices(JobsAdmin, queues, (queue) => ({
		queries: {
			list: (filter, page) =>
				readQueue(queue, (session, now) => listJobs(session, now, filter, page)),
			show: ({ id }) => readQueue(queue, (session, now) => findJob(session, id, now)),
			select: (request, page) => selectRows(queue, jobTable, { request, page }),
		},
		commands: {
			retry: ({ id }) =>
				changeQueue(queue, async (session, now) =>
					(await retryJobs(session, [id], now)).length > 0 ? findJob(session, id, now) : undefined,
				),
			discard: ({ id }) => changeQueue(queue, (session, now) => discardJob(session, id, now)),
			apply: (batch) => applyToRows(queue, jobTable, batch),
		},
	}));
}

/** The failed jobs for `flotilla work`. @param queues By name of the service. */
export function failedJobs(queues: ReadonlyMap<string, AdministeredQueue>): FailedWorkStores {
	return failedWorkStores('job', queues, (queue) => ({
		list: (filter, page) =>
			readQueue(queue, (session, now) => listFailed(session, now, filter, page)),
		payload: async (id) =>
			(await readQueue(queue, (session, now) => findJob(session, id, now)))?.input,
		retry: async (ids) => {
			await changeQueue(queue, (session, now) => retryJobs(session, ids, now));
			return [];
		},
		discard: async (id) => {
			if (isScheduled({ id }) || id.startsWith(enqueuedPrefix)) {
				throw stillFailed(
					`The schedule ${id} cannot be discarded. Its next run replaces this one.`,
				);
			}
			const job = await changeQueue(queue, (session, now) => discardJob(session, id, now));
			return job !== undefined;
		},
	}));
}

const columns = sql`id, operation, version, state, ordering_key, due_ms, attempts, error, sent_at_ms, started_ms, progress`;

const isFailing = sql`(attempts > 0 or state in ('parked', 'refused'))`;

function matches(filter: JobFilter, now: Sql): Sql {
	return conditionOf(filter, {
		id: (id) => sql`id = ${id}`,
		key: (key) =>
			sql`ordering_key = ${key} or ${isOfAnyTenant(sql`ordering_key`, key)} or ${hasJobKey(key)}`,
		command: isCommand,
		state: (state) => sql`${shownState(now)} = ${state}`,
		error: (text) => contains(sql`error`, text),
		sinceMs: (ms) => sql`sent_at_ms >= ${ms}`,
		untilMs: (ms) => sql`sent_at_ms < ${ms}`,
		failing: whether(isFailing),
	});
}

/** The stored key is `command/tenant/key`, and only its last part may have slashes. */
function hasJobKey(key: string): Sql {
	const slashes = sql`length(job_key) - length(replace(job_key, '/', ''))`;
	return sql`(${endsWith(sql`job_key`, `/${key}`)} and ${slashes} = ${key.split('/').length + 1})`;
}

const jobTable: BulkTable<JobAction, JobFilter> = {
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

/** Ids begin with their time, and no attempt changes them. */
function listJobs(
	session: SqlSession,
	now: Sql,
	filter: JobFilter,
	page: Pager,
): Promise<Listing<JobSummary>> {
	const from = sql`
		select ${columns}, ${shownState(now)} as shown from flotilla_jobs where ${matches(filter, now)}`;
	return page.select(session, { from, orderBy: ['id'] }, described);
}

function listFailed(
	session: SqlSession,
	now: Sql,
	{ state, ids }: StoreFilter,
	page: Pager,
): Promise<Listing<FailedWork>> {
	const from = sql`
		select ${columns}, ${shownState(now)} as shown from flotilla_jobs
		where ${isFailing} ${ids === undefined ? sql`` : sql`and id in (${list(ids)})`}
			${state === undefined ? sql`` : sql`and ${shownState(now)} = ${state}`}`;
	return page.select(session, { from, orderBy: ['id'] }, (row) => ({
		kind: 'job',
		id: String(row.id),
		name: commandOfRow(row),
		state: row.shown as FailedWork['state'],
		attempts: Number(row.attempts),
		error: String(row.error),
		nextAttemptAtMs: row.shown === 'failed' ? undefined : Number(row.due_ms) || undefined,
	}));
}

async function findJob(session: SqlSession, id: string, now: Sql): Promise<JobDetails | undefined> {
	const { rows } = await session.query(sql`
		select ${columns}, ${shownState(now)} as shown, input, context from flotilla_jobs where id = ${id}`);
	const [row] = rows;
	return (
		row && {
			...described(row),
			input: row.input === '' ? undefined : JSON.parse(String(row.input)),
			principal: JSON.parse(String(row.context)).principal,
		}
	);
}

function described(row: SqlRow): JobSummary {
	return {
		id: String(row.id),
		command: commandOfRow(row),
		state: row.shown as JobSummary['state'],
		isRejected: row.state === 'refused',
		key: row.ordering_key === null ? undefined : String(row.ordering_key),
		dueAtMs: Number(row.due_ms) || Number(row.sent_at_ms),
		attempts: Number(row.attempts),
		error: String(row.error),
		sentAtMs: Number(row.sent_at_ms),
		startedAtMs: row.started_ms === null ? undefined : Number(row.started_ms),
		progress: row.progress === null ? undefined : String(row.progress),
	};
}

const allowsRetry = (now: Sql): Sql =>
	sql`(started_ms is null and (state not in ('waiting', 'behind') or due_ms > ${now}))`;

/**
 * Makes jobs due now, unless they are. A job keeps its idempotency key, because one of its calls may have taken effect.
 * After a declared error none has, and the old key would only replay that error.
 *
 * @returns The ids that it has changed.
 */
async function retryJobs(
	session: SqlSession,
	ids: readonly string[],
	now: Sql,
): Promise<readonly string[]> {
	const { rows } = await session.query(sql`
		update flotilla_jobs set
			idempotency_key = case when state = ${storedRejected} or attempts = 0
				then ${jobKeyPrefix} || id || ' ' || cast(${now} as text) else idempotency_key end,
			run_ms = case when run_ms is not null and (state = ${storedRejected} or attempts = 0) then ${now} else run_ms end,
			attempts = case when state = ${storedRejected} or attempts = 0 then 0 else 1 end,
			operator_retries = operator_retries + case when state = 'parked' then 1 else 0 end,
			state = 'waiting', due_ms = 0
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
async function discardJobs(
	session: SqlSession,
	ids: readonly string[],
): Promise<readonly string[]> {
	const { rows } = await session.query(sql`
		update flotilla_jobs set job_key = null, is_cancelled = 1 where id in (${list(ids)}) and ${allowsDiscard}
		returning id`);
	await deleteJobs(session, sql`id in (${list(ids)}) and is_cancelled = 1 and started_ms is null`);
	return rows.map(({ id }) => String(id));
}

/** @returns The job as it was; nothing if it does not exist, or is a schedule. */
async function discardJob(
	session: SqlSession,
	id: string,
	now: Sql,
): Promise<JobDetails | undefined> {
	const found = await findJob(session, id, now);
	return (await discardJobs(session, [id])).length > 0 ? found : undefined;
}
