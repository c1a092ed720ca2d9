/**
 * The sagas of a service, the journals of their steps, the signals that they have not taken yet, their streams, and the versions of their code.
 * `epoch` grows each time that a worker takes a saga, so that the one before can write no more.
 */
export function sagasSchema(): string {
	return `
create table flotilla_sagas (
	id text primary key,
	operation text not null,
	input text not null,
	context text not null,
	depth bigint not null,
	idempotency_key text not null,
	state text not null,
	outcome text not null,
	worker text not null,
	epoch bigint not null,
	wake_at_ms bigint not null,
	failed_attempts bigint not null,
	counted_attempts bigint not null,
	error text not null,
	began_at_ms bigint not null,
	changed_at_ms bigint not null,
	signals bigint not null default 0,
	schema_version bigint not null default 1,
	run bigint not null default 0,
	input_digest text,
	response text,
	shape bigint,
	parent text,
	parent_run bigint,
	version bigint not null default 1,
	since_version bigint,
	caller text,
	has_versioned_ids bigint not null default 0,
	operator_retries bigint not null default 0
);
create index flotilla_sagas_by_time on flotilla_sagas (state, wake_at_ms);
create index flotilla_sagas_of_tenants on flotilla_sagas (id)
	where replace(id, '@tenant=', '') <> id and substr(id, length(id) - 7) <> '@tenant=';
create index flotilla_sagas_by_start on flotilla_sagas ((-began_at_ms), id);
create index flotilla_sagas_failing on flotilla_sagas (id)
	where (state = 'failed' or state <> 'ended' and failed_attempts > 0);
create index flotilla_sagas_failing_by_start on flotilla_sagas ((-began_at_ms), id)
	where (state = 'failed' or state <> 'ended' and failed_attempts > 0);
create index flotilla_sagas_by_form on flotilla_sagas (
	(operation || ' ' || cast(version as text) || ' ' || cast(schema_version as text) || ' ' || coalesce(cast(shape as text), '')), id)
	where worker = '' and state not in ('ended', 'expected');

create table flotilla_saga_steps (
	saga text not null,
	step text not null,
	state text not null,
	value text not null,
	is_compensable bigint not null,
	number bigint not null,
	at_ms bigint not null,
	schema_version bigint not null default 1,
	compensation text,
	code_digest bigint,
	primary key (saga, step)
);

create table flotilla_saga_signals (
	saga text not null,
	number bigint not null,
	name text not null,
	value text not null,
	at_ms bigint not null,
	primary key (saga, number)
);

create table flotilla_saga_pieces (
	saga text not null,
	number bigint not null,
	run bigint not null,
	step text not null,
	mark text not null,
	value text not null,
	primary key (saga, number)
);

create table flotilla_saga_versions (version text primary key, at_ms bigint not null);`;
}
