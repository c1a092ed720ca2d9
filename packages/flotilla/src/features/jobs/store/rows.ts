import type { Priority } from '../../../context/context.ts';
import type { WorkOrigin } from '../../../context/identity.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { Dialect, SqlRow } from '../../../host/database.ts';
import type { Job } from '../model/job.ts';

// A row of `flotilla_jobs` in the state 'waiting' goes through these phases, each with its own index:
//
//   timed ── is due ──> in line ── is claimed ──> running ── has begun a saga ──> awaiting
//   `due_ms`            `place`                   `worker`   <──── asks again ──── `check_ms`
//
// From its claim until its outcome it has `started_ms`, and holds its key and a slot of its lane. A retry is timed again.
// The other states are those of `key-order.ts`, and those of failed jobs.

// The conditions repeat those of partial indexes, word for word.
export const isTimed: Sql = sql`state in ('waiting', 'delayed') and place is null and started_ms is null`;
export const isInLine: Sql = sql`state = 'waiting' and place is not null and started_ms is null`;
export const isAwaiting: Sql = sql`check_ms is not null and worker is null`;

/** In the order of their stored numbers. */
export const priorities: readonly Priority[] = ['normal', 'background'];

/** Ends a query so that concurrent transactions get different rows. SQLite has one writer. */
export function skipLocked(dialect: Dialect): Sql {
	return dialect === 'postgres' ? sql`for update skip locked` : sql``;
}

/** Says where jobs can be found. Nobody reads an index from its beginning, where PostgreSQL keeps its dead rows. */
export type Opening =
	| { readonly operation: string; readonly priority: Priority; readonly place: number }
	| { readonly dueMs: number }
	| { readonly checkMs: number };

export const openingColumns: Sql = sql`operation, priority, place, due_ms, check_ms`;

/** Where a job that nobody runs can be found. */
export function openingOf(row: SqlRow): Opening {
	if (row.check_ms !== null) return { checkMs: Number(row.check_ms) };
	if (row.place === null) return { dueMs: Number(row.due_ms) };
	return { operation: String(row.operation), priority: priorityOf(row), place: Number(row.place) };
}

export const jobColumns: Sql = sql`entry, id, service, operation, ordering_key, input, context, idempotency_key, priority,
	due_ms, attempts, schema_version, retry, schedule, place, takeovers, progress, started_ms, check_ms,
	version, since_version, run_ms, versioned_key, operator_retries`;

export function toJob(row: SqlRow): Job {
	return {
		id: String(row.id),
		service: String(row.service),
		operation: String(row.operation),
		versions: { version: Number(row.version), since: Number(row.since_version ?? row.version) },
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
		attempts: Number(row.attempts),
		takeovers: Number(row.takeovers),
		operatorRetries: Number(row.operator_retries),
		progress: textOf(row.progress),
		sagaSinceMs: row.check_ms === null ? undefined : Number(row.started_ms),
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
