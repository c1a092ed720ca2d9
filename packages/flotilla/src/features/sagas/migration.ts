import type { Migration } from '../../database/migration.ts';
import { tenantInSql } from '../../database/tenant-ids.ts';
import type { Dialect } from '../../host/database.ts';

/**
 * The sagas of a service, and the journals of their steps. `epoch` grows each time that an instance takes a saga,
 * so that a former owner can write no more. `owner` is empty while the saga waits.
 */
const table: Migration = {
	name: 'flotilla-0006-sagas',
	sql: `
create table flotilla_sagas (
	id text primary key,
	operation text not null,
	input text not null,
	context text not null,
	depth bigint not null,
	idempotency_key text not null,
	state text not null,
	outcome text not null,
	owner text not null,
	epoch bigint not null,
	wake_at_ms bigint not null,
	attempts bigint not null,
	bugs bigint not null,
	error text not null,
	began_at_ms bigint not null,
	changed_at_ms bigint not null
);
create index flotilla_sagas_by_time on flotilla_sagas (state, wake_at_ms);
create table flotilla_saga_steps (
	saga text not null,
	step text not null,
	state text not null,
	value text not null,
	is_undoable bigint not null,
	number bigint not null,
	at_ms bigint not null,
	primary key (saga, step)
);
`,
};

/**
 * The signals that a saga has not taken yet. `signals` counts all that have come: it numbers them, and shows a saga
 * that begins to wait whether it has missed one.
 */
const signals: Migration = {
	name: 'flotilla-0009-signals',
	sql: `
alter table flotilla_sagas add column signals bigint not null default 0;
create table flotilla_saga_signals (
	saga text not null,
	number bigint not null,
	name text not null,
	value text not null,
	at_ms bigint not null,
	primary key (saga, number)
);
`,
};

/** The schema version of the input. Commands had no upcasters before, so older sagas have version 1. */
const schemaVersions: Migration = {
	name: 'flotilla-0024-saga-schema-versions',
	sql: 'alter table flotilla_sagas add column schema_version bigint not null default 1;',
};

/**
 * `run` counts the journals of a saga from 1; those of earlier releases have 0. `input_digest` is that of the input of its
 * call, if it stores another one. `response` holds its result or error, and `shape` a hash of the steps of a
 * sleeping one. The state `sleeping` keeps waiting sagas out of the polls
 * and counts of the others.
 */
const runs: Migration = {
	name: 'flotilla-0030-saga-runs',
	sql: `
alter table flotilla_sagas add column run bigint not null default 0;
alter table flotilla_sagas add column input_digest text;
alter table flotilla_sagas add column response text;
alter table flotilla_sagas add column shape bigint;
alter table flotilla_sagas add column parent text;
alter table flotilla_sagas add column parent_run bigint;
alter table flotilla_saga_steps add column schema_version bigint not null default 1;
alter table flotilla_saga_steps add column compensation text;
create table flotilla_saga_versions (version text primary key, at_ms bigint not null);
`,
};

/** See `BegunSaga.operatorRetries` and `Entry.codeDigest`. */
const provenance: Migration = {
	name: 'flotilla-0071-saga-provenance',
	sql: `
alter table flotilla_sagas add column operator_retries bigint not null default 0;
alter table flotilla_saga_steps add column code_digest bigint;
`,
};

/** Sagas keep their ids, from which the keys of their steps are made. See `database/tenant-ids.ts`. */
const tenantIds: Migration = {
	name: 'flotilla-0061-sagas-of-tenants',
	compatible: false,
	sql: { sqlite: listingSagas('sqlite'), postgres: listingSagas('postgres') },
};

function listingSagas(dialect: Dialect): string {
	return `
insert into flotilla_earlier_ids select 'saga', id, ${tenantInSql(dialect, 'context')} from flotilla_sagas;
create index flotilla_sagas_of_tenants on flotilla_sagas (id)
	where replace(id, '@tenant=', '') <> id and substr(id, length(id) - 7) <> '@tenant=';
`;
}

export const sagasMigrations: readonly Migration[] = [
	table,
	signals,
	schemaVersions,
	runs,
	provenance,
	tenantIds,
];
