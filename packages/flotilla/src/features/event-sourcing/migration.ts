import type { Migration } from '../../database/migrations/migration.ts';

/**
 * The tables beside the log: the last event of each stream, one snapshot of each, the hash of the chain at some
 * positions, and the names of the events that streams may have.
 */
const tables: Migration = {
	name: 'flotilla-0021-aggregates',
	sql: `
create table flotilla_streams (
	stream text primary key,
	version bigint not null,
	hash text not null,
	at_ms bigint not null
);
create table flotilla_snapshots (
	stream text primary key,
	code_hash text not null,
	version bigint not null,
	at_ms bigint not null,
	persons text not null,
	state text not null
);
create table flotilla_seals (position bigint primary key, hash text not null);
create table flotilla_event_names (kind text not null, name text not null, primary key (kind, name));
`,
};

/** Shows whether any tenant has a stream: see `TenantIds`. */
const tenantsIndex: Migration = {
	name: 'flotilla-0063-streams-of-tenants',
	transaction: false,
	sql: `create index concurrently if not exists flotilla_streams_of_tenants on flotilla_streams (stream)
	where replace(stream, '@tenant=', '') <> stream and substr(stream, length(stream) - 7) <> '@tenant=';`,
};

export const aggregatesMigrations: readonly Migration[] = [tables, tenantsIndex];
