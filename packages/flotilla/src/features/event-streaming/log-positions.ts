import { sql } from '../../database/statements/sql.ts';
import type { SqlSession } from '../../host/database.ts';
import { eventLimits } from '../events/limits.ts';
import type { Mark } from '../events/model/epochs.ts';
import { epochAt } from '../events/store/epoch-table.ts';
import { streamingLimits } from './limits.ts';

/** The end of a log. Its position is 0 in an empty one. */
export interface Head extends Mark {
	/** The id of the last event that has committed and waits for its position. */
	readonly unnumbered: string | undefined;
}

const head = sql`(select coalesce(max(position), 0) from flotilla_log)`;

export async function readHead(session: SqlSession): Promise<Head> {
	// `+ 0` keeps a planner from walking back through the whole primary key.
	const { rows } = await session.query(sql`
		select ${head} as head,
			${epochAt(head)} as epoch,
			(select id from flotilla_log where position is null order by entry + 0 desc limit 1) as id`);
	return {
		position: Number(rows[0]?.head),
		epoch: String(rows[0]?.epoch),
		unnumbered: (rows[0]?.id ?? undefined) as string | undefined,
	};
}

/**
 * Finds a position at or after that of a committed event; `undefined` while it has none. Ids have no index,
 * which would slow every append. So only the newest events are searched: any other lies before them.
 */
export async function positionOfEvent(session: SqlSession, id: string): Promise<Mark | undefined> {
	const older = sql`${head} - ${eventLimits.readBatchSize}`;
	const { rows } = await session.query(sql`
		with found as materialized (
			select coalesce((
				select position from flotilla_log where position > ${older} and id = ${id}
				order by position desc limit 1), ${older}) as position
		)
		select position, ${epochAt(sql`found.position`)} as epoch,
			(select count(*) from flotilla_log where position is null and id = ${id}) as waits
		from found`);
	const { position, epoch, waits } = rows[0] ?? {};
	if (Number(waits) > 0) return undefined;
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
		select position from flotilla_log where position > ${low} and emitted_at_ms >= ${atMs}
		order by position limit 1`);
	return rows[0] === undefined ? newest : Number(rows[0].position) - 1;
}
