import type { Migration } from '../../database/migrations/migration.ts';

/** The tables of an inbound connector: how far it has read, the digests of the ids that it has seen, and its failed messages. */
export const inboundMigration: Migration = {
	name: '0001-feed',
	sql: `
create table feed_cursors (topic text primary key, place text not null);
create table feed_seen (digest bytea primary key, at_ms bigint not null);
create index feed_seen_by_time on feed_seen (at_ms);
create table feed_rejected (
	place text primary key,
	entry bigint not null,
	head text not null,
	body bytea not null,
	error text not null,
	at_ms bigint not null
);
`,
};

/** The table into which the server of an external service inserts its events. Its columns are a public interface. */
export const outboxMigration: Migration = {
	name: '0001-outbox',
	sql: `
create table outbox (
	position bigint generated always as identity primary key,
	id uuid not null default gen_random_uuid(),
	type text not null,
	data jsonb not null,
	tenant text,
	traceparent text,
	schema_version integer
);
`,
};
