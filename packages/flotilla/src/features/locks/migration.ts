import type { Migration } from '../../database/migrations/migration.ts';

/**
 * A claim of a lock is a lease with a place in a queue. Tokens come from a fixed number of counters, so a lock that nobody
 * holds needs no row, and its tokens still grow.
 */
export const locksMigration: Migration = {
	name: 'flotilla-0030-locks',
	sql: `
alter table flotilla_leases add column lock_name text;
alter table flotilla_leases add column token bigint;
create index flotilla_leases_by_lock on flotilla_leases (lock_name, token);
create table flotilla_lock_tokens (counter bigint primary key, token bigint not null);
`,
};
