import type { Migration } from '../../../database/migrations/migration.ts';
import type { Dialect } from '../../../host/database.ts';

const table = `
create table flotilla_log_settled (id bigint primary key, settled bigint not null);`;

/**
 * There are three advisory locks, each with the id of the log in its key:
 *
 * - That of the log is shared, except by a writer that takes its turn, and by the beginning of an epoch.
 * - That of a writer has its transaction id. It takes it before its positions, and the settler waits for it.
 * - That of the sequence makes the positions of a transaction consecutive. The rollback of its block releases it at once.
 *
 * Below `serializable`, a deferred trigger could see a commit with higher positions, so it runs first.
 */
const functions = `
create function flotilla_take_positions(count bigint, takes_turn boolean) returns bigint language plpgsql as $$
declare
	log constant int := 'flotilla_log'::regclass::oid::int;
	pending bigint[];
	next bigint;
	last bigint;
begin
	if current_setting('transaction_isolation') <> 'serializable' then set constraints all immediate; end if;
	if takes_turn or not exists (select from flotilla_log_settled) then
		perform pg_advisory_xact_lock(hashtext('flotilla log'), log);
	else
		perform pg_advisory_xact_lock_shared(hashtext('flotilla log'), log);
	end if;
	pending := array(select entry from flotilla_log where is_pending is not null order by entry + 0 for update);
	count := count + cardinality(pending);
	if count = 0 then return null; end if;
	perform pg_advisory_xact_lock(log, (pg_current_xact_id()::text::bigint % 2147483648)::int);
	begin
		perform pg_advisory_xact_lock(hashtext('flotilla positions'), log);
		last := nextval('flotilla_log_positions') - 1;
		if count > 1 then perform setval('flotilla_log_positions', last + count); end if;
		raise sqlstate 'FL000';
	exception when sqlstate 'FL000' then null;
	end;
	foreach next in array pending loop
		last := last + 1;
		update flotilla_log set position = last, is_pending = null where entry = next;
	end loop;
	return last;
end $$;
create function flotilla_settle_log() returns void language plpgsql as $$
declare
	log constant oid := 'flotilla_log'::regclass::oid;
	taken bigint;
begin
	if not exists (select from flotilla_log_settled)
		and exists (select from flotilla_leases where name like 'delivery/%' and holder not like 'horizon/%') then return; end if;
	perform pg_advisory_xact_lock_shared(hashtext('flotilla log'), log::int);
	taken := (select last_value - (not is_called)::int from flotilla_log_positions);
	perform pg_advisory_xact_lock_shared(log::int, objid::int) from pg_locks
		where locktype = 'advisory' and classid = log and objsubid = 2 and mode = 'ExclusiveLock' and granted
			and database = (select oid from pg_database where datname = current_database());
	insert into flotilla_log_settled as known values (1, taken)
		on conflict (id) do update set settled = taken where known.settled < taken;
end $$;
create or replace function flotilla_lock_log() returns void language plpgsql as $$
begin
	if exists (select from flotilla_log_settled) then
		raise exception 'this instance has an earlier version of Flotilla, and could skip events. Stop it';
	end if;
	perform flotilla_take_positions(0, true);
end $$;`;

/** See `horizon.ts`. */
export const horizonTables: Readonly<Record<Dialect, string>> = {
	sqlite: table,
	postgres: table + functions,
};

/** Earlier versions read without a horizon. Writers take turns until those that run have left, and none can start. */
export const horizonMigration: Migration = {
	name: 'flotilla-0080-horizon',
	compatible: false,
	sql: horizonTables,
};
