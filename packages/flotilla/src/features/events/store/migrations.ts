import type { Migration, PlatformMigration } from '../../../database/migrations/migration.ts';
import { completingMigrations } from './completing-migrations.ts';
import { epochsMigration } from './epoch-table.ts';
import { horizonMigration } from './horizon-migration.ts';
import { identityMigration } from './identity-migration.ts';
import { tenantsMigration } from './tenants-migration.ts';

// Databases of earlier versions have run these two, so they stay as they were.

const outboxMigration: Migration = {
	name: 'flotilla-0002-outbox',
	sql: {
		sqlite: `
create table flotilla_outbox (
	position integer primary key autoincrement,
	subscriber text not null,
	id text not null,
	event text not null,
	ordering_key text not null,
	data text not null,
	context text not null,
	emitted_at_ms bigint not null
);
create index flotilla_outbox_in_order on flotilla_outbox (subscriber, position);
create index flotilla_outbox_by_key on flotilla_outbox (subscriber, ordering_key, position);
`,
		postgres: `
create table flotilla_outbox (
	position bigint generated always as identity primary key,
	transaction_id xid8 not null default pg_current_xact_id(),
	subscriber text not null,
	id text not null,
	event text not null,
	ordering_key text not null,
	data text not null,
	context text not null,
	emitted_at_ms bigint not null
);
create index flotilla_outbox_in_order on flotilla_outbox (subscriber, transaction_id, position);
create index flotilla_outbox_by_key
	on flotilla_outbox (subscriber, ordering_key, transaction_id, position);
`,
	},
};

const subscriptionsMigration: Migration = {
	name: 'flotilla-0003-subscriptions',
	sql: `
create table flotilla_subscriptions (
	subscriber text not null,
	event text not null,
	renewed_at_ms bigint not null,
	primary key (subscriber, event)
);
create table flotilla_leases (
	name text primary key,
	holder text not null,
	renewal bigint not null
);
`,
};

/**
 * The log: every event of a service once, with a position in commit order, and a cursor for each
 * reader. `append.ts` assigns the positions.
 */
const log: PlatformMigration = {
	name: 'flotilla-0004-log',
	// Subscribers in the emitter's process had no subscription. Without one they get no cursor, and miss their waiting events.
	prelude: `
insert into flotilla_subscriptions (subscriber, event, renewed_at_ms)
	select subscriber, '', max(emitted_at_ms) from flotilla_outbox
	where subscriber not in (select subscriber from flotilla_subscriptions) group by subscriber;`,
	sql: {
		sqlite: logTables('integer primary key autoincrement'),
		postgres: logTables('bigint generated always as identity primary key'),
	},
};

function logTables(entry: string): string {
	return `
create table flotilla_log (
	entry ${entry},
	position bigint unique,
	id text not null,
	event text not null,
	ordering_key text not null,
	data text not null,
	context text not null,
	emitted_at_ms bigint not null
);
create index flotilla_log_by_key on flotilla_log (ordering_key, position);
create table flotilla_readers (
	reader text primary key,
	events text,
	position bigint not null,
	renewed_at_ms bigint not null
);
create table flotilla_parked (
	reader text not null,
	ordering_key text not null,
	position bigint not null,
	attempts bigint not null,
	next_at_ms bigint not null,
	error text not null,
	primary key (reader, ordering_key)
);
create index flotilla_parked_by_time on flotilla_parked (reader, next_at_ms);
insert into flotilla_log (id, event, ordering_key, data, context, emitted_at_ms)
	select id, min(event), min(ordering_key), min(data), min(context), min(emitted_at_ms)
	from flotilla_outbox group by id order by min(position);
update flotilla_log set position = entry;
insert into flotilla_readers (reader, events, position, renewed_at_ms)
	select subscriber, null, 0, max(renewed_at_ms) from flotilla_subscriptions group by subscriber;
drop table flotilla_outbox;
drop table flotilla_subscriptions;
`;
}

/**
 * Events of aggregates have a stream, a version and a hash. `personal` holds fields that are encrypted with the `secret`
 * of `person`. Mentions name the idempotency records that may hold such fields. `flotilla_erased` lists the persons that
 * other services have erased.
 */
const streams: Migration = {
	name: 'flotilla-0020-streams',
	// The retention of earlier versions would delete the events of aggregates.
	compatible: false,
	sql: `
alter table flotilla_log add column stream text;
alter table flotilla_log add column version bigint;
alter table flotilla_log add column hash text;
alter table flotilla_log add column person text;
alter table flotilla_log add column personal text;
create unique index flotilla_log_by_stream on flotilla_log (stream, version) where stream is not null;
create table flotilla_persons (person text primary key, secret text not null);
create table flotilla_mentions (
	person text not null,
	scope text not null,
	key text not null,
	primary key (scope, key, person),
	foreign key (scope, key) references flotilla_once (scope, key) on delete cascade
);
create index flotilla_mentions_by_person on flotilla_mentions (person);
create table flotilla_erased (emitter text not null, person text not null, primary key (emitter, person));
`,
};

/**
 * `schema_version` is null in the rows of earlier releases. `first_version` is the schema version that an event had at
 * the first start with this table: if that is 1, those rows have version 1 too. `address` has `%` for the major version.
 */
const schemaVersions: Migration = {
	name: 'flotilla-0022-schema-versions',
	sql: `
alter table flotilla_log add column schema_version bigint;
create table flotilla_schema_versions (
	address text primary key,
	first_version bigint not null,
	newest_version bigint not null
);
`,
};

/** Subscriptions that come later than their events: see `start-points.ts` and `backfill.ts`. */
const backfill: Migration = {
	name: 'flotilla-0010-backfill',
	compatible: true,
	sql: `
alter table flotilla_readers add column known_events text;
alter table flotilla_readers add column cursor_events text;
create table flotilla_start_points (
	reader text not null,
	event text not null,
	position bigint not null,
	until_ms bigint not null,
	primary key (reader, event, position)
);
create table flotilla_missed (
	reader text not null,
	ordering_key text not null,
	position bigint not null,
	event text not null,
	primary key (reader, ordering_key, position)
);
`,
};

/** The option `retry` of each subscriber that has one, as JSON by address of the event. */
const retryPolicies: Migration = {
	name: 'flotilla-0027-subscriber-retry-policies',
	sql: 'alter table flotilla_readers add column retry text;',
};

/** See `log-deletion.ts`. Until this migration, a log has no gaps. */
const logStart: Migration = {
	name: 'flotilla-0029-log-start',
	sql: `
insert into flotilla_start_points (reader, event, position, until_ms)
	select '/log', 'deleted', coalesce(min(position), 1) - 1, 0 from flotilla_log;
insert into flotilla_start_points (reader, event, position, until_ms)
	select '/log', 'oldest', coalesce(min(position), 0), 0 from flotilla_log;
`,
};

const shareTables = `
alter table flotilla_log add column is_pending bigint;
alter table flotilla_log add column key_hash bigint;
alter table flotilla_parked add column key_hash bigint;
create table flotilla_shares (
	reader text not null,
	share_count bigint not null,
	share_index bigint not null,
	holder text not null,
	position bigint not null,
	primary key (reader, share_count, share_index)
);`;

/**
 * Positions are assigned in the committing transaction, and instances share the delivery: see `append.ts` and
 * `shares.ts`. `flotilla_turn` has no rows: groups of transactions lock it.
 *
 * On PostgreSQL, earlier versions would number the log differently. One that runs renews the lease `delivery` every
 * second, which rejects the migration. One that is paused fails at the constraint.
 */
const positionsAtCommit: Migration = {
	name: 'flotilla-0030-positions-at-commit',
	sql: {
		sqlite: shareTables,
		postgres: `
do $$
declare
	seen text := (select holder || renewal from flotilla_leases where name = 'delivery');
begin
	if seen is null then return; end if;
	perform pg_sleep(3);
	if exists (select from flotilla_leases where name = 'delivery' and holder || renewal <> seen) then
		raise exception 'an earlier version of Flotilla is running, and would number the events differently. Stop all its instances, then start this one';
	end if;
end $$;
${shareTables}
create table flotilla_turn ();
update flotilla_log set is_pending = 1 where position is null;
alter table flotilla_log add constraint flotilla_log_needs_a_newer_version
	check ((position is null) = (is_pending is not null)) not valid;
create sequence flotilla_log_positions owned by flotilla_log.position;
select setval('flotilla_log_positions', max(position)) from flotilla_log having max(position) > 0;
create function flotilla_lock_log() returns void language plpgsql as $$
declare
	next bigint;
begin
	perform pg_advisory_xact_lock(hashtext('flotilla log'), 'flotilla_log'::regclass::oid::int);
	for next in select entry from flotilla_log where is_pending is not null order by entry + 0 loop
		update flotilla_log set position = nextval('flotilla_log_positions'), is_pending = null where entry = next;
	end loop;
end $$;`,
	},
};

/** Serializable transactions search it. In the index of positions they would conflict with every append. */
const pendingIndex: Migration = {
	name: 'flotilla-0031-pending-events',
	transaction: false,
	sql: 'create index concurrently if not exists flotilla_log_pending on flotilla_log (entry) where is_pending is not null;',
};

/** A retry makes all parked keys due at the same time, and each poll would sort them. */
const parkedOrder: Migration = {
	name: 'flotilla-0084-parked-in-order',
	transaction: false,
	sql: `
create index concurrently if not exists flotilla_parked_in_order on flotilla_parked (reader, next_at_ms, ordering_key);
drop index concurrently if exists flotilla_parked_by_time;
`,
};

/** The tables of messaging in the database of each service that emits events. */
export const messagingMigrations: readonly Migration[] = [
	outboxMigration,
	subscriptionsMigration,
	log,
	backfill,
	streams,
	schemaVersions,
	retryPolicies,
	logStart,
	positionsAtCommit,
	pendingIndex,
	epochsMigration,
	identityMigration,
	tenantsMigration,
	...completingMigrations,
	horizonMigration,
	parkedOrder,
];
