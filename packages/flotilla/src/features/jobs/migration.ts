import type { Migration } from '../../database/migration.ts';

/**
 * The jobs that a service has sent and that have not ended. `due_ms` is 0 for a job that was sent without a
 * time: it is due by every clock.
 */
const table: Migration = {
	name: 'flotilla-0005-jobs',
	sql: {
		sqlite: jobsTable('integer primary key autoincrement'),
		postgres: jobsTable('bigint generated always as identity primary key'),
	},
};

/** Finds the jobs of a key by their states: there may be many behind, delayed or rejected ones. */
const states: Migration = {
	name: 'flotilla-0008-job-states',
	sql: `
drop index flotilla_jobs_by_key;
create index flotilla_jobs_by_key on flotilla_jobs (service, ordering_key, state, entry);
update flotilla_jobs set state = 'delayed'
	where ordering_key is not null and state = 'waiting' and attempts = 0 and due_ms > 0;
`,
};

/** Commands had no upcasters before, so the jobs of earlier releases have version 1. */
const schemaVersions: Migration = {
	name: 'flotilla-0023-job-schema-versions',
	sql: 'alter table flotilla_jobs add column schema_version bigint not null default 1;',
};

/** The option `retry` of a job, as JSON. */
const retryPolicies: Migration = {
	name: 'flotilla-0026-job-retry-policies',
	sql: 'alter table flotilla_jobs add column retry text;',
};

export const jobsMigrations: readonly Migration[] = [table, states, schemaVersions, retryPolicies];

function jobsTable(entry: string): string {
	return `
create table flotilla_jobs (
	entry ${entry},
	id text not null unique,
	service text not null,
	operation text not null,
	ordering_key text,
	input text not null,
	context text not null,
	idempotency_key text not null,
	priority bigint not null,
	state text not null,
	due_ms bigint not null,
	attempts bigint not null,
	error text not null,
	sent_at_ms bigint not null
);
create index flotilla_jobs_by_time on flotilla_jobs (state, priority, due_ms, entry);
create index flotilla_jobs_by_key on flotilla_jobs (service, ordering_key, entry);
`;
}
