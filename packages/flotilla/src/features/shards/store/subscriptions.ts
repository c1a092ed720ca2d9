import { sql } from '../../../database/statements/sql.ts';
import type { SqlRow, SqlSession, SqlValue } from '../../../host/database.ts';

/** Reads the subscriptions to a service's events, without their cursors. */
export async function readSubscriptions(session: SqlSession): Promise<readonly SqlRow[]> {
	const { rows } = await session.query(sql`
		select reader, events, known_events, retry, emitter_version, renewed_at_ms from flotilla_readers order by reader`);
	return rows;
}

/** Gives a new shard the subscriptions of the home shard, so that it keeps its events for those who do not know it yet. */
export async function addSubscriptions(
	session: SqlSession,
	rows: readonly SqlRow[],
): Promise<void> {
	for (const row of rows as readonly Readonly<Record<string, SqlValue>>[]) {
		await session.query(sql`
			insert into flotilla_readers (reader, events, known_events, retry, emitter_version, renewed_at_ms, position)
			values (${row.reader}, ${row.events}, ${row.known_events}, ${row.retry}, ${row.emitter_version}, ${row.renewed_at_ms}, 0)
			on conflict (reader) do update set events = excluded.events, known_events = excluded.known_events,
				retry = excluded.retry, emitter_version = excluded.emitter_version
			where flotilla_readers.events is null`);
	}
}
