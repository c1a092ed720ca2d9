import { sql } from '../../database/statements/sql.ts';
import type { SqlSession } from '../../host/database.ts';
import { eventLimits } from '../events/limits.ts';
import type { Mark } from '../events/model/epochs.ts';
import { epochAt } from '../events/store/epoch-table.ts';
import { horizon } from '../events/store/horizon.ts';
import { streamingLimits } from './limits.ts';

/** The horizon of a log. Its position is 0 in an empty one. */
export interface Head extends Mark {
	/** The id of the last event that has committed and waits for its position, or for the horizon to pass it. */
	readonly waiting: string | undefined;
}

export async function readHead(session: SqlSession): Promise<Head> {
	// `+ 0` keeps a planner from walking back through the whole primary key.
	const { rows } = await session.query(sql`
		with log as materialized (select ${horizon} as head)
		select head, ${epochAt(sql`head`)} as epoch, coalesce(
			(select id from flotilla_log where position is null order by entry + 0 desc limit 1),
			(select id from flotilla_log where position > head order by position desc limit 1)) as id
		from log`);
	return {
		position: Number(rows[0]?.head),
		epoch: String(rows[0]?.epoch),
		waiting: (rows[0]?.id ?? undefined) as string | undefined,
	};
}

/**
 * Finds a position at or after that of a committed event; `undefined` until the horizon has passed it. Ids have no index,
 * which would slow every append. So only the newest events are searched: any other lies before them.
 */
export async function positionOfEvent(session: SqlSession, id: string): Promise<Mark | undefined> {
	const older = sql`head - ${eventLimits.readBatchSize}`;
	const { rows } = await session.query(sql`
		with log as materialized (select ${horizon} as head), found as materialized (
			select head, coalesce((
				select position from flotilla_log where position > ${older} and id = ${id}
				order by position desc limit 1), ${older}) as position
			from log
		)
		select position, head, ${epochAt(sql`found.position`)} as epoch,
			(select count(*) from flotilla_log where position is null and id = ${id}) as waits
		from found`);
	const { position, head, epoch, waits } = rows[0] ?? {};
	if (Number(waits) > 0 || Number(position) > Number(head)) return undefined;
	return { position: Math.max(0, Number(position)), epoch: String(epoch) };
}

/**
 * Finds the position before the first event that was emitted at a time or later. Times follow positions only
 * roughly, because clocks differ. So it bisects for a somewhat earlier time, and reads on from there.
 */
export async function positionBeforeTime(session: SqlSession, atMs: number): Promise<number> {
	const newest = (await readHead(session)).position;
	let [low, high] = [0, newest];
	while (low < high) {
		const middle = Math.ceil((low + high) / 2);
		const { rows } = await session.query(sql`
			select emitted_at_ms from flotilla_log where position >= ${middle} order by position limit 1`);
		if (Number(rows[0]?.emitted_at_ms) < atMs - streamingLimits.eventTimeSkewMs) low = middle;
		else high = middle - 1;
	}
	const { rows } = await session.query(sql`
		select position from flotilla_log where position > ${low} and position <= ${newest} and emitted_at_ms >= ${atMs}
		order by position limit 1`);
	return rows[0] === undefined ? newest : Number(rows[0].position) - 1;
}
