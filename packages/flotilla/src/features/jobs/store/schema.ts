import { identityKey } from '../../../database/migrations/current-schema.ts';
import type { Dialect } from '../../../host/database.ts';

/**
 * The jobs that a service has enqueued and that have not ended, and the lanes that are paused or have a rate. `state` is a
 * `JobState`. The conditions of the indexes are those of `states.ts`, word for word.
 */
export function jobsSchema(dialect: Dialect): string {
	return `
create table flotilla_jobs (
	entry ${identityKey[dialect]},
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
	failed_attempts bigint not null,
	error text not null,
	sent_at_ms bigint not null,
	schema_version bigint not null default 1,
	retry text,
	place bigint,
	worker text,
	started_ms bigint,
	check_ms bigint,
	takeovers bigint not null default 0,
	progress text,
	group_key text not null default '',
	job_key text,
	is_cancelled bigint not null default 0,
	schedule text,
	version bigint not null default 1,
	since_version bigint,
	run_ms bigint,
	versioned_key text,
	operator_retries bigint not null default 0,
	successor_key text,
	constraint flotilla_jobs_state check (case
		when worker is null then state in ('delayed', 'retrying', 'due', 'behind', 'awaiting', 'failed', 'rejected')
		else state in ('running', 'checking') end)
);
create index flotilla_jobs_by_ordering_key on flotilla_jobs (service, ordering_key, state, entry) where ordering_key is not null;
create index flotilla_jobs_started on flotilla_jobs (operation, started_ms) where started_ms is not null;
create index flotilla_jobs_by_worker on flotilla_jobs (worker) where worker is not null;
create unique index flotilla_jobs_started_keys on flotilla_jobs (service, ordering_key)
	where started_ms is not null and ordering_key is not null;
create unique index flotilla_jobs_by_job_key on flotilla_jobs (job_key) where job_key is not null;
create index flotilla_jobs_by_due_time on flotilla_jobs (due_ms, entry) where state in ('delayed', 'retrying');
create index flotilla_jobs_due on flotilla_jobs (operation, priority, place, entry) where state = 'due';
create index flotilla_jobs_due_by_group on flotilla_jobs (operation, priority, group_key, place, entry) where state = 'due';
create index flotilla_jobs_by_check_time on flotilla_jobs (check_ms) where state = 'awaiting';
create index flotilla_jobs_by_rejection_time on flotilla_jobs (due_ms) where state = 'rejected';
create index flotilla_jobs_failing on flotilla_jobs (id)
	where (failed_attempts > 0 or state in ('failed', 'rejected'));
create index flotilla_jobs_by_retry_time on flotilla_jobs (due_ms)
	where not (state = 'delayed' or state in ('failed', 'rejected')) and due_ms > 0 and (failed_attempts > 0 or ordering_key is not null);
create index flotilla_jobs_by_form on flotilla_jobs (
	(operation || ' ' || cast(version as text) || ' ' || cast(coalesce(since_version, 0) as text) || ' ' || cast(schema_version as text)), entry)
	where worker is null and not (state in ('failed', 'rejected')) and substr(id, 1, 6) <> 'every/';

create table flotilla_job_lanes (
	operation text primary key,
	is_paused bigint not null default 0,
	next_start_us bigint not null default 0
);`;
}
