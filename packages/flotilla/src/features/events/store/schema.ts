import { identityKey } from '../../../database/migrations/current-schema.ts';
import type { Dialect } from '../../../host/database.ts';
import { horizonTables } from './horizon-migration.ts';

/** Every event of a service once, with its position. Events of aggregates also have a stream, a version and a hash. */
const log = (dialect: Dialect): string => `
create table flotilla_log (
	entry ${identityKey[dialect]},
	position bigint unique,
	id text not null,
	event text not null,
	ordering_key text not null,
	data text not null,
	context text not null,
	emitted_at_ms bigint not null,
	stream text,
	version bigint,
	hash text,
	person text,
	personal text,
	schema_version bigint,
	is_pending bigint,
	key_hash bigint
);
create index flotilla_log_by_key on flotilla_log (ordering_key, position);
create unique index flotilla_log_by_stream on flotilla_log (stream, version) where stream is not null;
create index flotilla_log_pending on flotilla_log (entry) where is_pending is not null;

create table flotilla_epochs (after_position bigint primary key, number bigint not null, nonce text not null);
create table flotilla_schema_versions (address text primary key, first_version bigint not null, newest_version bigint not null);`;

/** PostgreSQL takes the positions from a sequence: see `append.ts`. `flotilla_turn` has no rows: groups of transactions lock it. */
const positionsOnServer = `
create table flotilla_turn ();
alter table flotilla_log add constraint flotilla_log_needs_a_newer_version
	check ((position is null) = (is_pending is not null)) not valid;
create sequence flotilla_log_positions owned by flotilla_log.position;`;

/** The cursor of each subscribing service and of each share of its keys, and the keys that the cursor has passed. */
const readers = `
create table flotilla_readers (
	reader text primary key,
	events text,
	position bigint not null,
	renewed_at_ms bigint not null,
	known_events text,
	cursor_events text,
	retry text,
	emitter_version bigint
);

create table flotilla_shares (
	reader text not null,
	share_count bigint not null,
	share_index bigint not null,
	holder text not null,
	position bigint not null,
	primary key (reader, share_count, share_index)
);

create table flotilla_parked (
	reader text not null,
	ordering_key text not null,
	position bigint not null,
	attempts bigint not null,
	next_at_ms bigint not null,
	error text not null,
	key_hash bigint,
	primary key (reader, ordering_key)
);
create index flotilla_parked_in_order on flotilla_parked (reader, next_at_ms, ordering_key);`;

/** Subscriptions that come later than their events: see `start-points.ts` and `backfill.ts`. The first row is for `log-deletion.ts`. */
const lateSubscriptions = `
create table flotilla_start_points (
	reader text not null,
	event text not null,
	position bigint not null,
	until_ms bigint not null,
	primary key (reader, event, position)
);
insert into flotilla_start_points (reader, event, position, until_ms) values ('/log', 'deleted', 0, 0);

create table flotilla_missed (
	reader text not null,
	ordering_key text not null,
	position bigint not null,
	event text not null,
	primary key (reader, ordering_key, position)
);`;

/** The secret of each person, the idempotency records that may hold personal fields, and the persons that other services have erased. */
const persons = `
create table flotilla_persons (person text primary key, secret text not null);

create table flotilla_mentions (
	person text not null,
	scope text not null,
	key text not null,
	primary key (scope, key, person),
	foreign key (scope, key) references flotilla_once (scope, key) on delete cascade
);
create index flotilla_mentions_by_person on flotilla_mentions (person);

create table flotilla_erased (emitter text not null, person text not null, primary key (emitter, person));`;

/** Other features use these too: see `lease-table.ts` and `tenant-ids.ts`. */
const shared = `
create table flotilla_leases (name text primary key, holder text not null, renewal bigint not null);

create table flotilla_earlier_ids (kind text not null, id text not null, tenant text, primary key (kind, id));
create index flotilla_earlier_ids_of_tenants on flotilla_earlier_ids (kind) where tenant is not null;`;

/** The tables of events. */
export function eventsSchema(dialect: Dialect): string {
	const positions = dialect === 'postgres' ? positionsOnServer : '';
	return [
		log(dialect),
		positions,
		readers,
		lateSubscriptions,
		persons,
		shared,
		horizonTables[dialect],
	].join('\n');
}
