import type { FailedWork } from '../../../admin/failed-work.ts';
import type { StoreFilter } from '../../../admin/failed-work-store.ts';
import {
	conditionOf,
	contains,
	endsWith,
	isCommand,
	whether,
} from '../../../admin/filter-conditions.ts';
import type { Listing, Pager } from '../../../admin/page.ts';
import { readOrigin } from '../../../context/origin.ts';
import { isOfAnyTenant } from '../../../database/migrations/tenant-ids.ts';
import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession } from '../../../host/database.ts';
import { commandOfRow } from '../../../service/stored-commands.ts';
import type { JobDetails, JobFilter, JobSummary } from '../admin/admin-contract.ts';
import { isFailing, shownState } from './states.ts';

const columns = sql`id, operation, version, state, ordering_key, due_ms, failed_attempts, error, sent_at_ms, started_ms, progress`;

export function matches(filter: JobFilter, now: Sql): Sql {
	return conditionOf(filter, {
		id: (id) => sql`id = ${id}`,
		key: (key) =>
			sql`ordering_key = ${key} or ${isOfAnyTenant(sql`ordering_key`, key)} or ${hasJobKey(key)}`,
		command: isCommand,
		state: (state) =>
			sql`${shownState(now)} = ${state} ${state === 'failed' || state === 'retrying' ? sql`and ${isFailing}` : sql``}`,
		error: (text) => contains(sql`error`, text, filter),
		ignoreCase: () => sql`1 = 1`,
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

/** Ids begin with their time, and no attempt changes them. */
export function listJobs(
	session: SqlSession,
	now: Sql,
	filter: JobFilter,
	page: Pager,
): Promise<Listing<JobSummary>> {
	const from = sql`
		select ${columns}, ${shownState(now)} as shown from flotilla_jobs where ${matches(filter, now)}`;
	return page.select(session, { from, orderBy: ['id'] }, described);
}

export function listFailed(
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
		attempts: Number(row.failed_attempts),
		error: String(row.error),
		nextAttemptAtMs: row.shown === 'failed' ? undefined : Number(row.due_ms) || undefined,
	}));
}

export async function findJob(
	session: SqlSession,
	id: string,
	now: Sql,
): Promise<JobDetails | undefined> {
	const { rows } = await session.query(sql`
		select ${columns}, ${shownState(now)} as shown, input, context from flotilla_jobs where id = ${id}`);
	const [row] = rows;
	return (
		row && {
			...described(row),
			input: row.input === '' ? undefined : JSON.parse(String(row.input)),
			principal: JSON.parse(String(row.context)).principal,
			traceId: readOrigin(String(row.context)).trace?.traceId,
		}
	);
}

function described(row: SqlRow): JobSummary {
	return {
		id: String(row.id),
		command: commandOfRow(row),
		state: row.shown as JobSummary['state'],
		phase: row.state as JobSummary['phase'],
		isRejected: row.state === 'rejected',
		key: row.ordering_key === null ? undefined : String(row.ordering_key),
		dueAtMs: Number(row.due_ms) || Number(row.sent_at_ms),
		attempts: Number(row.failed_attempts),
		error: String(row.error),
		sentAtMs: Number(row.sent_at_ms),
		startedAtMs: row.started_ms === null ? undefined : Number(row.started_ms),
		progress: row.progress === null ? undefined : String(row.progress),
	};
}
