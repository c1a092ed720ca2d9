import { inEachDialect, lastingSql, versionSql } from '../../../database/migrations/address-sql.ts';
import type { Migration } from '../../../database/migrations/migration.ts';
import { storedIdInSql, tenantInSql } from '../../../database/migrations/tenant-ids.ts';
import type { Dialect } from '../../../host/database.ts';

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

/** Jobs of earlier releases have no place. They get one when they are due. */
const lanes: Migration = {
	name: 'flotilla-0040-job-lanes',
	compatible: false,
	// This text built the indexes too.
	formerChecksums: ['18a2887b0c6ff1bec2cbc52b5c339ef5ce20c1351a021a7d2a858b0525925a54'],
	sql: `
alter table flotilla_jobs add column place bigint;
alter table flotilla_jobs add column worker text;
alter table flotilla_jobs add column started_ms bigint;
alter table flotilla_jobs add column check_ms bigint;
alter table flotilla_jobs add column takeovers bigint not null default 0;
alter table flotilla_jobs add column progress text;
alter table flotilla_jobs add column group_key text not null default '';
alter table flotilla_jobs add column job_key text;
alter table flotilla_jobs add column is_cancelled bigint not null default 0;
alter table flotilla_jobs add column schedule text;
create table flotilla_job_lanes (
	operation text primary key,
	is_paused bigint not null default 0,
	next_start_us bigint not null default 0
);
`,
};

/** The table may hold millions of delayed jobs. The earlier indexes go last, because a running version still uses them. */
const laneIndexes: Migration = {
	name: 'flotilla-0041-job-lane-indexes',
	transaction: false,
	sql: `
create index concurrently if not exists flotilla_jobs_by_ordering_key on flotilla_jobs (service, ordering_key, state, entry)
	where ordering_key is not null;
create index concurrently if not exists flotilla_jobs_timed on flotilla_jobs (due_ms, entry)
	where state in ('waiting', 'delayed') and place is null and started_ms is null;
create index concurrently if not exists flotilla_jobs_in_line on flotilla_jobs (operation, priority, place, entry)
	where state = 'waiting' and place is not null and started_ms is null;
create index concurrently if not exists flotilla_jobs_by_group on flotilla_jobs (operation, priority, group_key, place, entry)
	where state = 'waiting' and place is not null and started_ms is null;
create index concurrently if not exists flotilla_jobs_started on flotilla_jobs (operation, started_ms)
	where started_ms is not null;
create index concurrently if not exists flotilla_jobs_by_worker on flotilla_jobs (worker)
	where worker is not null;
create index concurrently if not exists flotilla_jobs_awaiting on flotilla_jobs (check_ms)
	where check_ms is not null and worker is null;
create index concurrently if not exists flotilla_jobs_rejected on flotilla_jobs (due_ms)
	where state = 'refused'; -- Stored spelling
create unique index concurrently if not exists flotilla_jobs_started_keys on flotilla_jobs (service, ordering_key)
	where started_ms is not null and ordering_key is not null;
create unique index concurrently if not exists flotilla_jobs_by_job_key on flotilla_jobs (job_key)
	where job_key is not null;
drop index concurrently if exists flotilla_jobs_by_time;
drop index concurrently if exists flotilla_jobs_by_key;
`,
};

/**
 * `operation` becomes the lasting address, with the versions beside it. `run_ms` is the time of the run of a schedule. A job that
 * still has its `versioned_key` may have begun: see `WorkOrigin.hasVersionedIds`.
 */
const identities: Migration = {
	name: 'flotilla-0054-job-identities',
	compatible: false,
	sql: inEachDialect((dialect) => {
		const time =
			dialect === 'sqlite'
				? "substr(idempotency_key, instr(idempotency_key, ' ') + 1)"
				: "substring(idempotency_key from ' ([0-9]+)')";
		return `
alter table flotilla_jobs add column version bigint not null default 1;
alter table flotilla_jobs add column since_version bigint;
alter table flotilla_jobs add column run_ms bigint;
alter table flotilla_jobs add column versioned_key text;
update flotilla_jobs set versioned_key = idempotency_key,
	version = ${versionSql(dialect, 'operation')}, operation = ${lastingSql(dialect, 'operation')},
	run_ms = case when (id like 'every/%' or id like 'schedule/%') and idempotency_key like '% %' then cast(${time} as bigint) end;`;
	}),
};

/** See `Job.operatorRetries`. `successor_key` is the job key of a schedule that was replaced during a run. */
const handovers: Migration = {
	name: 'flotilla-0070-job-handovers',
	sql: `
alter table flotilla_jobs add column operator_retries bigint not null default 0;
alter table flotilla_jobs add column successor_key text;
`,
};

/** Ordering keys get their tenant. A job that was behind that of another tenant must be looked at again. */
const tenantKeys: Migration = {
	name: 'flotilla-0062-job-keys-of-tenants',
	compatible: false,
	sql: { sqlite: scopingKeys('sqlite'), postgres: scopingKeys('postgres') },
};

/** Jobs without a tenant stay in order with those of the only tenant that has their key. */
function scopingKeys(dialect: Dialect): string {
	const tenant = tenantInSql(dialect, 'context');
	const only = `(select tenant from flotilla_job_owners where id = service || '/' || ordering_key)`;
	const key = storedIdInSql(`coalesce(${tenant}, ${only})`, 'ordering_key');
	return `
create table flotilla_job_owners (id text primary key, tenant text);
insert into flotilla_job_owners
	select id, case when min(tenant) = max(tenant) then min(tenant) end
	from (select service || '/' || ordering_key as id, ${tenant} as tenant from flotilla_jobs where ordering_key is not null) as jobs
	where tenant is not null group by id;
update flotilla_jobs set ordering_key = ${key}, state = case when state = 'behind' then 'waiting' else state end
	where ordering_key <> coalesce(job_key, '') and (replace(ordering_key, '@tenant=', '') <> ordering_key
		or service || '/' || ordering_key in (select id from flotilla_job_owners));
drop table flotilla_job_owners;
`;
}

/**
 * `state` names the states of `job-life.ts`. A process of an earlier release that still runs would misread them, so its statements
 * must fail: they name the column `attempts`, or write a row that the constraint rejects. The lease `jobs` is that of a release
 * in which one instance ran all jobs.
 */
const namedStates: Migration = {
	name: 'flotilla-0075-job-state-names',
	compatible: false,
	sql: inEachDialect(
		() => `
alter table flotilla_jobs rename column attempts to failed_attempts;
update flotilla_jobs set since_version = coalesce(since_version, version), state = case
	when state = 'parked' then 'failed'
	when state = 'refused' then 'rejected'
	when state <> 'waiting' then state
	when worker is not null and check_ms is not null then 'checking'
	when worker is not null then 'running'
	when check_ms is not null then 'awaiting'
	when place is not null then 'due'
	when failed_attempts > 0 or ordering_key is not null then 'retrying'
	else 'delayed' end
where state not in ('delayed', 'behind') or since_version is null;
alter table flotilla_jobs add constraint flotilla_jobs_state check (case
	when worker is null then state in ('delayed', 'retrying', 'due', 'behind', 'awaiting', 'failed', 'rejected')
	else state in ('running', 'checking') end);
delete from flotilla_leases where name = 'jobs';`,
	),
};

/** The conditions are those of `states.ts`, word for word. */
const stateIndexes: Migration = {
	name: 'flotilla-0076-job-state-indexes',
	transaction: false,
	sql: `
create index concurrently if not exists flotilla_jobs_by_due_time on flotilla_jobs (due_ms, entry)
	where state in ('delayed', 'retrying');
create index concurrently if not exists flotilla_jobs_due on flotilla_jobs (operation, priority, place, entry)
	where state = 'due';
create index concurrently if not exists flotilla_jobs_due_by_group on flotilla_jobs (operation, priority, group_key, place, entry)
	where state = 'due';
create index concurrently if not exists flotilla_jobs_by_check_time on flotilla_jobs (check_ms)
	where state = 'awaiting';
create index concurrently if not exists flotilla_jobs_by_rejection_time on flotilla_jobs (due_ms)
	where state = 'rejected';
drop index concurrently if exists flotilla_jobs_timed;
drop index concurrently if exists flotilla_jobs_in_line;
drop index concurrently if exists flotilla_jobs_by_group;
drop index concurrently if exists flotilla_jobs_awaiting;
drop index concurrently if exists flotilla_jobs_rejected;
`,
};

/** A start and the list of failed work need not read all jobs. */
const startIndexes: Migration = {
	name: 'flotilla-0085-job-start-indexes',
	transaction: false,
	sql: `
create index concurrently if not exists flotilla_jobs_failing on flotilla_jobs (id)
	where (failed_attempts > 0 or state in ('failed', 'rejected'));
create index concurrently if not exists flotilla_jobs_by_retry_time on flotilla_jobs (due_ms)
	where not (state = 'delayed' or state in ('failed', 'rejected')) and due_ms > 0 and (failed_attempts > 0 or ordering_key is not null);
create index concurrently if not exists flotilla_jobs_by_form on flotilla_jobs (
	(operation || ' ' || cast(version as text) || ' ' || cast(coalesce(since_version, 0) as text) || ' ' || cast(schema_version as text)), entry)
	where worker is null and not (state in ('failed', 'rejected')) and substr(id, 1, 6) <> 'every/';
`,
};

export const jobsMigrations: readonly Migration[] = [
	table,
	states,
	schemaVersions,
	retryPolicies,
	lanes,
	laneIndexes,
	identities,
	handovers,
	tenantKeys,
	namedStates,
	stateIndexes,
	startIndexes,
];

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
