import type { Dialect } from '../host/database.ts';

/** The tables of idempotency records (`IdempotencyRecord`), and of the work that is being retried (`AttemptRow`). */
export function workSchema(dialect: Dialect): string {
	return `
create table flotilla_once (
	scope text not null,
	key text not null,
	input_digest text not null,
	outcome text not null,
	value text not null,
	expires_at_ms bigint not null,
	scope_version bigint,
	version bigint not null ${dialect === 'sqlite' ? 'default 1' : ''},
	since_version bigint,
	older text,
	holder text,
	tenant text,
	primary key (scope, key)
);
create index flotilla_once_by_expiry on flotilla_once (expires_at_ms);

create table flotilla_attempts (
	work text primary key,
	worker text not null,
	crashes bigint not null,
	changed_at_ms bigint not null
);`;
}
