// Transactions on a server commit in any order of their positions, so a gap in the log may still be filled. Readers stop at
// the horizon: the position before the first gap that is not settled. It depends only on the rows of a snapshot, so it also
// holds on a standby and behind a pooler. Decision 0016 has the proof.
//
// `flotilla_log_settled` has the position up to which every writer has ended. It has no row while writers take turns, and
// then every gap is final: on an embedded or a replicated database, and beside an instance of an earlier version.

import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { Dialect, SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import { deletedUntil, newestPosition } from './log.ts';

/** Begins the holder of each delivering instance that stops at the horizon. `flotilla_settle_log` knows it too. */
export const holderPrefix = 'horizon/';

/**
 * Selects the position up to which the events after `after` are complete. Only those after `after` are searched for a gap.
 * Neither retention nor a stored cursor passes the horizon, so the search also begins after them.
 */
export function horizonAfter(after: Sql | number): Sql {
	return sql`coalesce((
		select (
			select previous from (
				select position, lag(position, 1, final) over (order by position) as previous
				from flotilla_log where position > final) as steps
			where position > previous + 1 limit 1)
		from (
			select (select max(position) from (
				select settled as position union all select ${deletedUntil}
				union all select max(position) from flotilla_readers union all select cast(${after} as bigint)) as bounds) as final
			from flotilla_log_settled limit 1) as start), ${newestPosition})`;
}

/** No event appears at this position or before it later. It never decreases. */
export const horizon: Sql = horizonAfter(sql`0`);

/** Whether a committed event waits behind a gap. */
export const someHeldBack: Sql = sql`${horizon} < ${newestPosition}`;

/** Whether writers on a server still take turns. */
export const takesTurns: Sql = sql`not exists (select 1 from flotilla_log_settled)`;

/** Whether the search for a gap has become long. */
export const isSettlingDue: Sql = sql`exists (
	select 1 from flotilla_log_settled where ${newestPosition} - settled > ${2 * eventLimits.settlingInterval})`;

const settling: Readonly<Record<Dialect, Sql>> = {
	postgres: sql`select flotilla_settle_log()`,
	// Only simulated servers have this dialect. They put the number in the place of the marked parameter.
	sqlite: sql`
		insert into flotilla_log_settled (id, settled) values (1, /* settled position */ ${0})
		on conflict (id) do update set settled = max(settled, excluded.settled)`,
};

/** Waits for the writers that have taken positions, and makes the gaps that they have left final. Only for a server. */
export function settleLog(session: SqlSession, dialect: Dialect): Promise<unknown> {
	return session.query(settling[dialect]);
}
