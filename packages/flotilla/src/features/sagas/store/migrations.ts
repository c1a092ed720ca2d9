import {
	inEachDialect,
	lastingSql,
	positionSql,
	versionSql,
} from '../../../database/migrations/address-sql.ts';
import type { Migration } from '../../../database/migrations/migration.ts';
import { tenantInSql } from '../../../database/migrations/tenant-ids.ts';
import type { Dialect } from '../../../host/database.ts';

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

/** The origin of a saga's call, which earlier releases spelled into its idempotency key. */
function callerSql(dialect: Dialect): string {
	const isSqlite = dialect === 'sqlite';
	const objectOf = (fields: string): string =>
		isSqlite
			? `json_patch('{}', json_object(${fields}))`
			: `json_strip_nulls(json_build_object(${fields}))`;
	const has = (...prefixes: string[]): string =>
		`(${prefixes.map((one) => `idempotency_key like 'flotilla:${one}%'`).join(' or ')})`;
	const after = (text: string): string =>
		`substr(idempotency_key, ${positionSql(dialect, 'idempotency_key', text)} + 1)`;
	const isRun = `${has('job:every/', 'job:schedule/')} and idempotency_key like '% %'`;
	const origin = objectOf(`
		'kind', case when ${isRun} then 'schedule' when ${has('job:')} then 'job' when ${has('step:')} then 'step'
			when ${has('guests:', 'members:')} then 'service' else 'client' end,
		'atMs', case when ${has('fresh:')} then began_at_ms
			when ${isRun} then cast(${isSqlite ? after(' ') : "substring(idempotency_key from ' ([0-9]+)')"} as bigint) end,
		'holder', case when ${has('step:', 'guests:', 'members:')} and idempotency_key like '%@%' then ${after('@')} end,
		'takesGuests', ${isSqlite ? `json(case when ${has('guests:')} then 'true' end)` : `case when ${has('guests:')} then true end`}`);
	const version = versionSql(dialect, 'operation');
	const caller = objectOf(`'origin', ${origin}, 'version', ${version}, 'since', ${version}`);
	return `case when not ${has('saga:')} then cast(${caller} as text) end`;
}

/**
 * `operation` becomes the lasting address, with the versions of the input beside it. `caller` is a `SagaCaller`. A saga that
 * does not sleep may have begun a step: see `WorkOrigin.hasVersionedIds`.
 */
const identities: Migration = {
	name: 'flotilla-0055-saga-identities',
	compatible: false,
	sql: inEachDialect(
		(dialect) => `
alter table flotilla_sagas add column version bigint not null default 1;
alter table flotilla_sagas add column since_version bigint;
alter table flotilla_sagas add column caller text;
alter table flotilla_sagas add column has_versioned_ids bigint not null default 0;
update flotilla_sagas set caller = ${callerSql(dialect)},
	version = ${versionSql(dialect, 'operation')}, operation = ${lastingSql(dialect, 'operation')},
	has_versioned_ids = case when run = 0 or attempts > 0 or state not in ('sleeping', 'ended') then 1 else 0 end
where state <> 'expected';`,
	),
};

/** See `BegunSaga.operatorRetries` and `Entry.codeDigest`. */
const provenance: Migration = {
	name: 'flotilla-0071-saga-provenance',
	sql: `
alter table flotilla_sagas add column operator_retries bigint not null default 0;
alter table flotilla_saga_steps add column code_digest bigint;
`,
};

/** Sagas keep their ids, from which the keys of their steps are made. See `database/migrations/tenant-ids.ts`. */
const tenantIds: Migration = {
	name: 'flotilla-0061-sagas-of-tenants',
	compatible: false,
	sql: { sqlite: listingSagas('sqlite'), postgres: listingSagas('postgres') },
};

/** A signal that has come before its saga names no tenant. It is that of the only tenant that the service has recorded, or else of an unknown one. */
function listingSagas(dialect: Dialect): string {
	const tenant = tenantInSql(dialect, 'context');
	return `
insert into flotilla_earlier_ids select 'saga', id, ${tenant} from flotilla_sagas;
update flotilla_earlier_ids set tenant = (
	select case when min(tenant) = max(tenant) then min(tenant) else '' end
	from (select ${tenant} as tenant from flotilla_sagas union all select ${tenant} from flotilla_log) as recorded)
where kind = 'saga' and id in (select id from flotilla_sagas where state = 'expected');`;
}

/** Shows whether any tenant has a saga: see `TenantIds`. */
const tenantsIndex: Migration = {
	name: 'flotilla-0064-sagas-of-tenants-index',
	transaction: false,
	sql: `create index concurrently if not exists flotilla_sagas_of_tenants on flotilla_sagas (id)
	where replace(id, '@tenant=', '') <> id and substr(id, length(id) - 7) <> '@tenant=';`,
};

/**
 * States and outcomes get the names that operators see. A process of an earlier release that still runs would misread them, so its
 * statements must fail: they name the renamed columns. `worker` is the name of a worker: see `Workers`.
 */
const namedStates: Migration = {
	name: 'flotilla-0077-saga-state-names',
	compatible: false,
	sql: inEachDialect(
		() => `
alter table flotilla_sagas rename column owner to worker;
alter table flotilla_sagas rename column attempts to failed_attempts;
alter table flotilla_sagas rename column bugs to counted_attempts;
alter table flotilla_saga_steps rename column is_undoable to is_compensable;
update flotilla_sagas set since_version = coalesce(since_version, version),
	state = case state when 'sleeping' then 'waiting' when 'undoing' then 'compensating' when 'blocked' then 'failed' else state end,
	outcome = case outcome when 'answered' then 'completed' else outcome end
where state <> 'expected';
update flotilla_saga_steps set state = case state when 'refused' then 'rejected' else 'compensated' end
where state in ('refused', 'undone');`,
	),
};

/** A start and the lists of operators need not read all sagas. No step of a running saga changes these indexes. */
const listIndexes: Migration = {
	name: 'flotilla-0086-saga-list-indexes',
	transaction: false,
	sql: `
create index concurrently if not exists flotilla_sagas_by_start on flotilla_sagas ((-began_at_ms), id);
create index concurrently if not exists flotilla_sagas_failing on flotilla_sagas (id)
	where (state = 'failed' or state <> 'ended' and failed_attempts > 0);
create index concurrently if not exists flotilla_sagas_failing_by_start on flotilla_sagas ((-began_at_ms), id)
	where (state = 'failed' or state <> 'ended' and failed_attempts > 0);
create index concurrently if not exists flotilla_sagas_by_form on flotilla_sagas (
	(operation || ' ' || cast(version as text) || ' ' || cast(schema_version as text) || ' ' || coalesce(cast(shape as text), '')), id)
	where worker = '' and state not in ('ended', 'expected');
`,
};

/** The batches that steps have streamed. */
const pieces: Migration = {
	name: 'flotilla-0098-saga-pieces',
	sql: `
create table flotilla_saga_pieces (
	saga text not null,
	number bigint not null,
	run bigint not null,
	step text not null,
	mark text not null,
	value text not null,
	primary key (saga, number)
);`,
};

export const sagasMigrations: readonly Migration[] = [
	table,
	signals,
	schemaVersions,
	runs,
	identities,
	provenance,
	tenantIds,
	tenantsIndex,
	namedStates,
	listIndexes,
	pieces,
];
