import { list, type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlRow } from '../../../host/database.ts';
import { eventName, type StoredEvent } from '../model/event.ts';

/** Whether the column `event` has one of these addresses, in any major version. The private events of aggregates have none. */
export function isOneOf(events: readonly string[]): Sql {
	const names = list(['', ...events.map((address) => `/${eventName(address)}`)]);
	return sql`(ltrim(event, '@0123456789-abcdefghijklmnopqrstuvwxyz') in (${names}) and event like '%@%')`;
}

/**
 * An event may still commit before it, so readers use `horizon`.
 *
 * Keep it a scalar subquery: in `from`, SQLite moves outer conditions into it, and then scans the whole log for the maximum.
 */
export const newestPosition: Sql = sql`(select coalesce(max(position), 0) from flotilla_log)`;

/** The row of `flotilla_start_points` that `log-deletion.ts` keeps. */
export const isDeleted: Sql = sql`reader = '/log' and event = 'deleted'`;

/** The log is complete after this position. */
export const deletedUntil: Sql = sql`(select position from flotilla_start_points where ${isDeleted})`;

/** A row of an earlier release has version 1 if its event had no upcaster at the upgrade. */
const schemaVersion = sql`coalesce(schema_version, (
	select min(first_version) from flotilla_schema_versions where flotilla_log.event like address and first_version = 1
)) as schema_version`;

/** A limit as text. SQLite compiles a statement again each time that a parameter limits it. */
export function limitTo(count: number): Sql {
	const text = [`limit ${count}`];
	return sql(Object.assign(text, { raw: text }));
}

/** The columns that `toEvent` reads. */
export const columns: Sql = sql`position, id, event, ordering_key, data, context, emitted_at_ms, person, personal, ${schemaVersion}`;

export function toEvent(row: SqlRow): StoredEvent {
	return {
		position: Number(row.position),
		id: String(row.id),
		event: String(row.event),
		orderingKey: String(row.ordering_key),
		data: String(row.data),
		context: String(row.context),
		emittedAtMs: Number(row.emitted_at_ms),
		...(row.schema_version !== null && { schemaVersion: Number(row.schema_version) }),
		...(row.person !== null && { person: String(row.person) }),
		...(row.personal !== null && { personal: String(row.personal) }),
	};
}
