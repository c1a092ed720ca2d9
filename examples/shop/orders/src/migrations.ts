import type { Migration } from 'flotilla';

export const migrations: readonly Migration[] = [
	{
		name: '0001-orders',
		// The lines of an order are stored as one value, because they never change and are never read
		// alone.
		sql: `
			create table orders (
				id text primary key,
				user_id text not null,
				status text not null,
				reason text,
				lines jsonb not null,
				total_minor bigint not null,
				created_at_ms bigint not null
			);
			create index orders_of_user on orders (user_id, created_at_ms, id);
		`,
	},
	{
		name: '0002-checkouts',
		sql: 'create table checkouts (order_id text primary key, saga_id text not null);',
	},
	{
		name: '0003-streams',
		sql: `
			alter table orders add column has_stream boolean not null default false;
			create index orders_to_import on orders (has_stream);
		`,
		// An older version would change rows that nobody reads any more.
		compatible: false,
	},
];
