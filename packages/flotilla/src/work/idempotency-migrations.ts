import {
	inEachDialect,
	isLaterSql,
	lastingSql,
	positionSql,
	versionSql,
} from '../database/migrations/address-sql.ts';
import type { Migration } from '../database/migrations/migration.ts';
import type { Dialect } from '../host/database.ts';

/**
 * The idempotency table. A record commits together with the effect of its work, so work with the same
 * scope and key takes effect once. It serves commands, whose results are returned again, and delivered
 * events.
 */
const table: Migration = {
	name: 'flotilla-0001-once',
	sql: `
create table flotilla_once (
	scope text not null,
	key text not null,
	input_digest text not null,
	outcome text not null,
	value text not null,
	expires_at_ms bigint not null,
	primary key (scope, key)
);
create index flotilla_once_by_expiry on flotilla_once (expires_at_ms);
`,
};

const scopeVersion: Migration = {
	name: 'flotilla-0001-once-scope-version',
	sql: 'alter table flotilla_once add column scope_version bigint;',
};

/** A scope had the version of its contract, and a key was a digest of 64 characters, perhaps with its holder 6 characters later. */
export function rekeyingSql(dialect: Dialect): Record<'isAffected' | 'scope' | 'key', string> {
	const isHeld = `(scope like 'call %' and ${positionSql(dialect, 'key', ' ')} = 65)`;
	return {
		isAffected: `((scope like 'call %' or scope like 'event %') and ${isLaterSql(dialect, 'scope')} or ${isHeld})`,
		scope: lastingSql(dialect, 'scope'),
		key: `case when ${isHeld} then substr(key, 1, 64) else key end`,
	};
}

/**
 * Moves the version and the holder into columns: see `IdempotencyRecord`. It copies rows instead of changing them, because
 * mentions refer to them: their migration deletes the originals. On PostgreSQL `version` has no default, so a running process that would not find the rows cannot commit.
 */
const identities: Migration = {
	name: 'flotilla-0052-once-identities',
	compatible: false,
	sql: inEachDialect((dialect) => {
		const { isAffected, scope, key } = rekeyingSql(dialect);
		return `
alter table flotilla_once add column version bigint not null default 1;
alter table flotilla_once add column since_version bigint;
alter table flotilla_once add column older text;
alter table flotilla_once add column holder text;
insert into flotilla_once (scope, scope_version, key, input_digest, outcome, value, expires_at_ms, version, holder)
	select ${scope}, scope_version, ${key}, input_digest, outcome, value, expires_at_ms,
		${versionSql(dialect, 'scope')}, case when ${key} <> key then substr(key, 71) end
	from flotilla_once where ${isAffected} order by expires_at_ms desc
	on conflict do nothing;
${dialect === 'postgres' ? 'alter table flotilla_once alter column version drop default;' : ''}`;
	}),
};

const tenants: Migration = {
	name: 'flotilla-0095-once-tenants',
	sql: 'alter table flotilla_once add column tenant text;',
};

export const idempotencyMigrations: readonly Migration[] = [
	table,
	scopeVersion,
	identities,
	tenants,
];
