import { sql } from 'flotilla';
import type { ReplicaServer } from 'flotilla/engine';
import { RUN } from './server-run.ts';

/** The marks of earlier runs serve the processes that have not reached the current one. */
const MARKS_MAX = 100;

const NEVER_MS = Date.UTC(9999, 0);

/**
 * A mark is a record that never expires, with the run of the primary, its cluster and its timeline. The name of a WAL file begins
 * with the timeline in eight hexadecimal digits.
 */
const writeMark = [
	`with pruned as (
		delete from flotilla_once where scope = 'history' and key <> ${RUN} and key in (
			select key from flotilla_once where scope = 'history' order by key desc offset ${MARKS_MAX}))
	insert into flotilla_once (scope, key, input_digest, outcome, value, expires_at_ms, version)
	select 'history', ${RUN}, cast(system_identifier as text), 'seen', left(pg_walfile_name(pg_current_wal_flush_lsn()), 8), ${NEVER_MS}, 1
	from pg_control_system()
	on conflict (scope, key) do nothing`,
];

/** Positions are bytes of the write-ahead log, which a primary and its physical standbys share. */
export const walPositions: Pick<ReplicaServer, 'committed' | 'applied' | 'marks'> = {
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
	// An ordinary role cannot ask a standby which timeline it replays, or where that has branched off.
	marks: {
		write: sql(Object.assign(writeMark, { raw: writeMark })),
		// A dump takes the marks to another cluster, and a promotion to a later timeline.
		find: ([current, earlier]) => sql`
			select key as run from flotilla_once
			where scope = 'history' and key in (${current}, ${earlier})
				and input_digest = (select cast(system_identifier as text) from pg_control_system())
				and value collate "C" >= (
					select upper(lpad(to_hex(greatest(timeline_id, min_recovery_end_timeline)), 8, '0'))
					from pg_control_checkpoint(), pg_control_recovery())`,
	},
};
