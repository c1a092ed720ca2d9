import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';
import { eventLimits } from '../limits.ts';
import { horizon } from './horizon.ts';
import { limitTo } from './log.ts';

export interface ChangedKeys {
	/** The horizon of the log. The next read repeats the keys beyond it. */
	readonly head: number;
	/** `undefined` if any key may have changed. */
	readonly keys: readonly string[] | undefined;
}

const limit = limitTo(eventLimits.changedKeys);

/**
 * Reads the ordering keys of the events after a position, and of those that have none yet.
 *
 * @param after The `head` of the previous read, if there was one.
 */
export async function readChangedKeys(
	session: SqlSession,
	after: number | undefined,
): Promise<ChangedKeys> {
	const { rows } = await session.query(sql`
		select ${horizon} as head, null as ordering_key
		union all select 0, ordering_key from (
			select ordering_key from flotilla_log where position > ${after ?? Number.MAX_SAFE_INTEGER}
			order by position ${limit}) as numbered
		union all select 0, ordering_key from (
			select ordering_key from flotilla_log where position is null ${limit}) as pending`);
	const head = Number(rows.find((row) => row.ordering_key === null)?.head);
	if (after === undefined || head < after || rows.length > eventLimits.changedKeys)
		return { head, keys: undefined };
	const keys = rows.flatMap(({ ordering_key: key }) => (key === null ? [] : String(key)));
	return { head, keys };
}
