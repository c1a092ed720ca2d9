import { sql } from 'flotilla';
import type { ReplicaServer } from 'flotilla/engine';

/** Positions are bytes of the write-ahead log, which a primary and its physical standbys share. */
export const walPositions: Pick<ReplicaServer, 'committed' | 'applied'> = {
	// Our commits are synchronous, so they are flushed before any reader sees them.
	committed: sql`select cast(pg_current_wal_flush_lsn() - '0/0' as bigint) as position`,
	// The last commit of an idle primary is old, although its standby lacks nothing.
	applied: sql`
		select cast(pg_last_wal_replay_lsn() - '0/0' as bigint) as position,
			case when pg_last_wal_replay_lsn() >= pg_last_wal_receive_lsn() and exists (select from pg_stat_wal_receiver) then 0
				else greatest(0, cast(extract(epoch from clock_timestamp()
					- coalesce(pg_last_xact_replay_timestamp(), pg_postmaster_start_time())) * 1000 as float8))
			end as age_ms
		where pg_is_in_recovery()`,
};
