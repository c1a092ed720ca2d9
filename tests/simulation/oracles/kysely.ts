// A correct app with both dialects: orders on Kysely and PostgreSQL, and a warehouse on SQLite that answers their events.
import { bindKysely } from '@flotilla/orm/kysely';
import { app, contract, service } from 'flotilla';
import { type Generated, sql } from 'kysely';
import { z } from 'zod';

const Id = z.object({ id: z.int().min(1).max(1_000_000) });
const Order = Id.extend({ items: z.int(), state: z.string(), token: z.uuid() });
const Notice = Id.extend({ token: z.uuid() });
const errors = { unknown: Id };

const Orders = contract('orders', {
	version: 1,
	queries: { get: { input: Id, output: Order, errors, auth: 'public' } },
	commands: {
		place: { output: Id, auth: 'public' },
		addItem: { input: Id, errors, auth: 'public' },
		cancel: { input: Id, errors, auth: 'public' },
	},
	events: { placed: { data: Notice, key: 'token' } },
});

const Warehouse = contract('warehouse', {
	version: 1,
	events: { packed: { data: Notice, key: 'token' } },
});

interface Tables {
	orders: {
		id: Generated<number>;
		items: Generated<number>;
		state: Generated<string>;
		token: Generated<string>;
	};
	'audit.trail': { order_id: number };
}

const tables = `
	create table orders (
		id serial primary key,
		items integer not null default 0,
		state text not null default 'open',
		token uuid not null default gen_random_uuid(),
		placed_at timestamptz not null default now()
	);
	create schema audit;
	create table audit.trail (order_id integer not null references orders, at timestamptz not null default now());`;

const db = bindKysely<Tables>();

const orders = service(
	Orders,
	{
		migrations: [{ name: '0001', sql: tables }],
		database: { dialect: 'postgres' },
		needs: { warehouse: Warehouse },
	},
	({ read, tx }) => {
		const find = (id: number) =>
			read((t) =>
				db(t)
					.selectFrom('orders')
					.select(['id', 'items', 'state', 'token'])
					.where('id', '=', id)
					.executeTakeFirst(),
			);
		return {
			queries: {
				get: async ({ id }, { errors }) => {
					const found = await find(id);
					if (found === undefined) throw errors.unknown({ id });
					return found;
				},
			},
			commands: {
				place: () =>
					tx(async (t) => {
						const row = await db(t)
							.insertInto('orders')
							.defaultValues()
							.returning(['id', 'token'])
							.executeTakeFirstOrThrow();
						t.emit.placed(row);
						return { id: row.id };
					}),
				addItem: async ({ id }, { errors }) => {
					const found = await find(id);
					if (found === undefined) throw errors.unknown({ id });
					await tx(async (t) => {
						const items = sql<number>`items + 1`;
						await db(t).updateTable('orders').set({ items }).where('id', '=', id).execute();
						await db(t).insertInto('audit.trail').values({ order_id: id }).execute();
					});
				},
				cancel: ({ id }, { errors }) =>
					tx(async (t) => {
						const { numUpdatedRows } = await db(t)
							.updateTable('orders')
							.set({ state: 'cancelled' })
							.where('id', '=', id)
							.executeTakeFirstOrThrow();
						if (numUpdatedRows === 0n) throw errors.unknown({ id });
					}),
			},
			on: {
				warehouse: {
					packed: async ({ id }, { t }) => {
						const packing = db(t).updateTable('orders').set({ state: 'packed' });
						await packing.where('id', '=', id).where('state', '=', 'open').execute();
					},
				},
			},
		};
	},
);

const warehouse = service(Warehouse, { needs: { orders: Orders }, migrations: [] }, () => ({
	on: { orders: { placed: (notice, { t }) => void t.emit.packed(notice) } },
}));

export default app('store', [orders, warehouse]);
