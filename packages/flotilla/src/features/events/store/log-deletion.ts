// Positions may have gaps, so the oldest position does not show whether events were deleted before it. The start point
// `deleted` has the position of the newest deleted event, or 0. Its reader `/log` is not the name of any service, and it
// keeps no events.

import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import type { StoredEvent } from '../model/event.ts';
import { deleteEpochsBefore } from './epoch-table.ts';
import { horizon } from './horizon.ts';
import { deletedUntil, isDeleted } from './log.ts';

/** Beside an open snapshot the index keeps its dead entries, which each batch would otherwise read again. */
const isKept = sql`position > ${deletedUntil}`;

/** Deletes the events up to a position, and records it. @param until 0 deletes nothing. @returns How many. */
async function deleteUntil(session: SqlSession, until: number): Promise<number> {
	const { changes } = await session.query(
		sql`delete from flotilla_log where ${isKept} and position <= ${until}`,
	);
	await session.query(sql`
		update flotilla_start_points set position = ${until} where ${isDeleted} and position < ${until}`);
	if (changes > 0) await deleteEpochsBefore(session, until);
	return changes;
}

/**
 * Deletes events that are older than `beforeMs` and that no reader may still get. The newest one stays: it
 * determines the next position. The log stays forever from the first event of an aggregate on. Only a prefix is deleted, so
 * one position shows whether a stream has missed events.
 *
 * @returns How many; `eventLimits.sweepBatchSize`: there may be more.
 */
export async function deleteOldEvents(session: SqlSession, beforeMs: number): Promise<number> {
	const { rows } = await session.query(sql`
		select (select min(position) from flotilla_readers where events is null or events <> '{}') as read,
			(select min(position) - 1 from flotilla_parked) as parked,
			(select min(position) - 1 from flotilla_missed) as missed,
			(select min(position) from flotilla_start_points where reader <> '' and until_ms > 0) as expected`);
	const bounds = Object.values(rows[0] ?? {});
	const until = Math.min(...bounds.map((at) => (at === null ? Infinity : Number(at))));
	const oldest = sql`
		select position, stream, emitted_at_ms from flotilla_log where ${isKept}
		order by position limit ${eventLimits.sweepBatchSize}`;
	const old = await session.query(sql`
		select coalesce(max(position), 0) as position from (
			select position from flotilla_log
			where ${isKept} and position <= ${Math.min(until, Number.MAX_SAFE_INTEGER)} and emitted_at_ms < ${beforeMs}
				and stream is null and position < ${horizon} and position < coalesce(
					(select min(position) from (${oldest}) as oldest
						where stream is not null or emitted_at_ms >= ${beforeMs}),
					(select max(position) from flotilla_log))
			order by position limit ${eventLimits.sweepBatchSize}) as expired`);
	return deleteUntil(session, Number(old.rows[0]?.position));
}

/** Whether a committed event is gone although retention has not deleted it. */
export async function isEventLost(
	session: SqlSession,
	{ position, id }: Pick<StoredEvent, 'position' | 'id'>,
): Promise<boolean> {
	const { rows } = await session.query(sql`
		select 1 as is_lost where ${deletedUntil} < ${position}
			and not exists (select 1 from flotilla_log where position = ${position} and id = ${id})`);
	return rows.length > 0;
}
