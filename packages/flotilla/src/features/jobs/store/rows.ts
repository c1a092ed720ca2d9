import type { Priority } from '../../../context/context.ts';
import type { WorkOrigin } from '../../../context/identity.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { Dialect, SqlRow } from '../../../host/database.ts';
import type { Job } from '../model/job.ts';
import { priorities } from '../model/job.ts';
import type { JobState } from '../model/job-life.ts';

/** Ends a query so that concurrent transactions get different rows. SQLite has one writer. */
export function skipLocked(dialect: Dialect): Sql {
	return dialect === 'postgres' ? sql`for update skip locked` : sql``;
}

/** Says where jobs can be found. Nobody reads an index from its beginning, where PostgreSQL keeps its dead rows. */
export type Opening =
	| { readonly operation: string; readonly priority: Priority; readonly place: number }
	| { readonly dueMs: number }
	| { readonly checkMs: number };

export const openingColumns: Sql = sql`state, operation, priority, place, due_ms, check_ms`;

/** Where a job that nobody runs can be found. */
export function openingOf(row: SqlRow): Opening {
	if (row.state === 'awaiting') return { checkMs: Number(row.check_ms) };
	if (row.state !== 'due') return { dueMs: Number(row.due_ms) };
	return { operation: String(row.operation), priority: priorityOf(row), place: Number(row.place) };
}

export const jobColumns: Sql = sql`entry, id, service, operation, ordering_key, input, context, idempotency_key, priority,
	state, due_ms, failed_attempts, schema_version, retry, schedule, place, takeovers, progress, started_ms,
	version, since_version, run_ms, versioned_key, operator_retries`;

export function stateOf(row: SqlRow): JobState {
	return row.state as JobState;
}

/** Reads a job that is claimed, or about to be. */
export function toJob(row: SqlRow): Job {
	const state = row.state === 'checking' ? 'checking' : 'running';
	return {
		state,
		id: String(row.id),
		service: String(row.service),
		operation: String(row.operation),
		versions: { version: Number(row.version), since: Number(row.since_version) },
		origin: originOfRow(row),
		orderingKey: textOf(row.ordering_key),
		input: String(row.input),
		schemaVersion: Number(row.schema_version),
		context: String(row.context),
		idempotencyKey: String(row.idempotency_key),
		priority: priorityOf(row),
		retry: row.retry === null ? undefined : JSON.parse(String(row.retry)),
		schedule: textOf(row.schedule),
		dueMs: Number(row.due_ms),
		place: Number(row.place),
		attempts: Number(row.failed_attempts),
		takeovers: Number(row.takeovers),
		operatorRetries: Number(row.operator_retries),
		progress: textOf(row.progress),
		sagaSinceMs: state === 'checking' ? Number(row.started_ms) : undefined,
	};
}

function originOfRow({
	run_ms: atMs,
	versioned_key: versionedKey,
	idempotency_key: key,
}: SqlRow): WorkOrigin {
	const hasVersionedIds = versionedKey === key || undefined;
	if (atMs === null) return { kind: 'job', hasVersionedIds };
	return { kind: 'schedule', atMs: Number(atMs), hasVersionedIds };
}

function textOf(value: unknown): string | undefined {
	return value === null ? undefined : String(value);
}

/** A time, or `Infinity` for null. */
export function timeOf(value: unknown): number {
	return Number(value ?? Infinity);
}

export function allOf(queries: readonly Sql[]): Sql {
	return queries.reduce((left, query) => sql`${left} union all ${query}`);
}

function priorityOf(row: SqlRow): Priority {
	return priorities[Number(row.priority)] ?? 'background';
}
