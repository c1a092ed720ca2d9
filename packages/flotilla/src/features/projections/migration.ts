import type { Migration } from '../../database/migrations/migration.ts';

/** The generations of projections. Earlier releases created this table outside of a migration. */
export const projectionsMigration: Migration = {
	name: 'flotilla-0028-projections',
	sql: `
create table if not exists flotilla_views (
	name text not null,
	version bigint not null,
	number bigint not null,
	state text not null,
	definition text not null,
	cursors text not null default '{}',
	positions_read bigint not null default 0,
	error text,
	created_at_ms bigint not null,
	used_at_ms bigint not null,
	primary key (name, number)
);
alter table flotilla_views add column attempts bigint not null default 0;
alter table flotilla_views add column has_failed bigint not null default 0;
`,
};

/** See `Generation.marks`. Earlier releases move `cursors` without it. */
export const marksMigration: Migration = {
	name: 'flotilla-0051-projection-marks',
	sql: `alter table flotilla_views add column marks text not null default '{}';`,
};
