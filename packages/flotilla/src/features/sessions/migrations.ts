import type { Migration } from '../../database/migrations/migration.ts';

const sessionTables: Migration = {
	name: 'flotilla-sessions-0001',
	sql: `
		create table flotilla_sessions (
			id text primary key,
			subject text not null,
			scope text not null,
			seed text not null,
			turn bigint not null,
			renewed_at_ms bigint not null,
			expires_at_ms bigint not null
		);
		create index flotilla_sessions_by_subject on flotilla_sessions (subject, expires_at_ms);
		create index flotilla_sessions_by_expiry on flotilla_sessions (expires_at_ms);
		create table flotilla_signing_keys (
			number bigint primary key,
			kid text not null,
			x text not null,
			d text not null,
			created_at_ms bigint not null
		);`,
};

export const sessionMigrations: readonly Migration[] = [
	sessionTables,
	{ name: 'flotilla-sessions-0002', sql: 'alter table flotilla_sessions add column tenant text;' },
];
