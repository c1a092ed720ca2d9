import { type Sql, sql } from '../../../database/statements/sql.ts';
import type { Share } from '../model/share.ts';
import { somePending } from './append.ts';
import { holderPrefix, horizon, isSettlingDue, takesTurns } from './horizon.ts';
import { newestPosition } from './log.ts';
import { isRowInShare } from './shares.ts';

interface PreviousPoll {
	readonly share: Share;
	/** The horizon of the log at that time. */
	readonly head: number;
}

/** Selects the rows of the instances that deliver, each with the state of the log. */
export function pollQuery(isMember: Sql, nowMs: number, previous: PreviousPoll | undefined): Sql {
	// An instance of an earlier version makes writers take turns, so the others must find out whether it is alive.
	const hasWork = sql`
		exists (select 1 from flotilla_leases where ${isMember} and holder not like ${`${holderPrefix}%`})
		or exists (select 1 from flotilla_readers where events <> '{}' and position < ${newestPosition})
		or exists (select 1 from flotilla_readers join flotilla_parked using (reader) where next_at_ms <= ${nowMs})`;
	return sql`
		with log as materialized (select ${horizon} as head)
		select name, holder, renewal, head, ${shareHeadSince(previous)} as share_head,
			case when ${hasWork} then 1 else 0 end as has_work,
			case when ${somePending} then 1 else 0 end as has_pending,
			case when head < ${newestPosition} or ${isSettlingDue} or ${takesTurns} then 1 else 0 end as is_unsettled
		from flotilla_leases, log where ${isMember} order by name`;
}

/** Searches backwards, and only among the events since the previous poll. */
function shareHeadSince(previous: PreviousPoll | undefined): Sql {
	if (previous === undefined || previous.share.count === 1) return newestPosition;
	return sql`coalesce((
		select position from flotilla_log where position > ${previous.head} and ${isRowInShare(previous.share)}
		order by position desc limit 1), ${previous.head})`;
}
