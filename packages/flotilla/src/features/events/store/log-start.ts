// Positions may have gaps, so the oldest position does not show whether events were deleted before it. Two start points
// record that: `deleted` has the position of the newest deleted event, and `oldest` that of the oldest event at that
// time; both are 0 for none. Their reader `/log` is not the name of any service, and they keep no events.

import type { Migration } from '../../../database/migrations/migration.ts';
import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { deleteEpochsBefore } from './epoch-table.ts';

/** The logs of earlier releases have no gaps. */
export const logStartMigration: Migration = {
	name: 'flotilla-0029-log-start',
	sql: `
insert into flotilla_start_points (reader, event, position, until_ms)
	select '/log', 'deleted', coalesce(min(position), 1) - 1, 0 from flotilla_log;
insert into flotilla_start_points (reader, event, position, until_ms)
	select '/log', 'oldest', coalesce(min(position), 0), 0 from flotilla_log;
`,
};

const isDeleted = sql`reader = '/log' and event = 'deleted'`;
const isOldest = sql`reader = '/log' and event = 'oldest'`;
const oldestPosition = sql`(select min(position) from flotilla_log)`;

/**
 * The log is complete after this position. An earlier release deletes events without recording it: then any position
 * before the oldest event may have been deleted.
 */
export const deletedUntil: Sql = sql`coalesce(
	(select ${oldestPosition} - 1 from flotilla_start_points
		where ${isOldest} and position > 0 and position < ${oldestPosition}),
	(select position from flotilla_start_points where ${isDeleted}))`;

/** Deletes the events up to a position, and records it. @param until 0 deletes nothing. @returns How many. */
export async function deleteUntil(session: SqlSession, until: number): Promise<number> {
	const { rows } = await session.query(sql`select ${deletedUntil} as position`);
	const deleted = Math.max(until, Number(rows[0]?.position));
	const { changes } = await session.query(sql`delete from flotilla_log where position <= ${until}`);
	await session.query(sql`
		update flotilla_start_points set position = ${deleted} where ${isDeleted} and position < ${deleted}`);
	await session.query(sql`
		update flotilla_start_points set position = ${oldestPosition}
		where ${isOldest} and position < ${oldestPosition}`);
	if (changes > 0) await deleteEpochsBefore(session, deleted);
	return changes;
}
