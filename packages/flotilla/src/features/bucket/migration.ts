import type { Migration } from '../../database/migrations/migration.ts';

/**
 * Each object has its row before its first byte is written, and until its last one is removed. The `state` goes from `writing`
 * over `uploaded` to `kept`, and from each of these to `deleted`. Only a kept file has a `file_key`, and only it has no `due_ms`.
 */
export const bucketMigration: Migration = {
	name: 'flotilla-bucket-0001',
	sql: `
		create table flotilla_files (
			id text primary key,
			tenant text not null,
			state text not null,
			due_ms bigint,
			file_key text,
			ticket text,
			name text,
			type text,
			size_bytes bigint,
			checksum text
		);
		create unique index flotilla_files_by_key on flotilla_files (tenant, file_key) where file_key is not null;
		create index flotilla_files_by_due on flotilla_files (due_ms) where due_ms is not null;
		create index flotilla_files_by_ticket on flotilla_files (ticket) where ticket is not null;
		create table flotilla_file_secrets (
			number bigint primary key,
			secret text not null
		);`,
};
