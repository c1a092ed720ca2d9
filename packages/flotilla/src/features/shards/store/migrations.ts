import type { Migration } from '../../../database/migrations/migration.ts';
import { sql } from '../../../database/statements/sql.ts';
import type { SqlSession } from '../../../host/database.ts';

/**
 * Each shard has its identity, and the gates of `gates.ts`. `flotilla_strangers` has no rows: an insert fails a transaction.
 * `flotilla_accepted` has the versions whose tables the shard has accepted. `flotilla_parcels` has the jobs and sagas of a tenant that is leaving. Only the home shard fills the tables of the map:
 * `flotilla_shards`, `flotilla_placements` and `flotilla_moves`.
 */
const tables: Migration = {
	name: 'flotilla-0096-shards',
	sql: `
create table flotilla_identity (shard bigint primary key, id text not null, home_id text, map_version bigint not null);
create table flotilla_tenants (name text primary key, state text not null, version bigint not null);
create table flotilla_gates (name text primary key, state text not null, version bigint not null);
create table flotilla_strangers (tenant text not null);
create table flotilla_accepted (declaration text not null);
create table flotilla_parcels (
	version bigint not null,
	table_name text not null,
	number bigint not null,
	column_list text not null,
	tuple text not null,
	primary key (version, table_name, number)
);
create table flotilla_shards (shard bigint primary key, id text not null, state text not null);
create table flotilla_placements (tenant text primary key, shard bigint not null, version bigint not null);
create table flotilla_moves (
	version bigint primary key,
	tenant text not null,
	source bigint not null,
	target bigint not null
);
`,
};

/** A move finds the records and sagas of its tenant while that is paused. */
const indexes: Migration = {
	name: 'flotilla-0097-shard-indexes',
	transaction: false,
	sql: {
		sqlite:
			'create index concurrently if not exists flotilla_once_by_tenant on flotilla_once (tenant);',
		postgres: `
create index concurrently if not exists flotilla_once_by_tenant on flotilla_once (tenant);
create index concurrently if not exists flotilla_sagas_by_tenant on flotilla_sagas (split_part(id, '@tenant=', -1));`,
	},
};

export const shardsMigrations: readonly Migration[] = [tables, indexes];

/**
 * Once a service has a second shard, keeps versions that are not sharded from starting: they would serve tenants whose rows
 * are elsewhere. Until then they may return, as after a start that has rejected the tables.
 */
export async function excludeUnsharded(session: SqlSession): Promise<void> {
	await session.query(sql`
		update flotilla_migrations set compatible = 0 where name = ${tables.name} and compatible = 1
			and exists (select 1 from flotilla_gates where name = 'strangers' and state <> 'open')`);
}
