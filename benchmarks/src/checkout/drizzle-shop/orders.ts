import { randomUUIDv7 } from 'node:crypto';
import { euros, type Order, Orders, Payments, Products } from '@examples/plain-shop/contracts';
import { bindDrizzle, type Handle } from '@flotilla/orm/drizzle';
import { and, desc, eq, lt } from 'drizzle-orm';
import { bigint, jsonb, pgTable, text } from 'drizzle-orm/pg-core';
import { service } from 'flotilla';
import { timestamps, timestampsSql, updateTriggers } from './timestamps.ts';

const table = pgTable('orders', {
	id: text().primaryKey(),
	userId: text('user_id').notNull(),
	status: text().$type<Order['status']>().notNull(),
	reason: text().$type<NonNullable<Order['reason']>>(),
	lines: jsonb().$type<Order['lines']>().notNull(),
	totalMinor: bigint('total_minor', { mode: 'number' }).notNull(),
	...timestamps,
});

const migrations = [
	{
		name: '0001-orders',
		sql: `
			create table orders (
				id text primary key,
				user_id text not null,
				status text not null,
				reason text,
				lines jsonb not null,
				total_minor bigint not null,
				${timestampsSql}
			);
			create index orders_of_user on orders (user_id, id);
			${updateTriggers('orders')}`,
	},
];

const db = bindDrizzle();
const options = {
	needs: { products: Products, payments: Payments },
	migrations,
	database: { dialect: 'postgres', schema: 'orders' } as const,
};

export const orders = service(Orders, options, ({ call, read, tx, live }) => ({
	queries: {
		get: async ({ id }, { principal, errors }) => {
			const order = await read((t) => find(t, principal.subject, id));
			if (order === undefined) throw errors.notFound({ id });
			return order;
		},
		list: async ({ limit, cursor }, { principal, errors }) => {
			const before = Buffer.from(cursor ?? '', 'base64url').toString();
			if (cursor !== undefined && !/^[\w-]+$/.test(before)) throw errors.invalidCursor({ cursor });
			// The ids rise with the time.
			const older = cursor === undefined ? undefined : lt(table.id, before);
			const rows = await read((t) =>
				db(t)
					.select()
					.from(table)
					.where(and(eq(table.userId, principal.subject), older))
					.orderBy(desc(table.id))
					.limit(limit + 1),
			);
			const last = rows.length > limit ? rows[limit - 1] : undefined;
			const nextCursor = last && Buffer.from(last.id).toString('base64url');
			return { items: rows.slice(0, limit).map(toOrder), nextCursor };
		},
		watch: async function* ({ id }, { principal, errors }) {
			for await (const order of live(id, (t) => find(t, principal.subject, id))) {
				if (order === undefined) throw errors.notFound({ id });
				yield order;
			}
		},
	},
	commands: {
		place: async (input, { principal, errors }) => {
			const userId = principal.subject;
			const wanted = [...Map.groupBy(input.lines, ({ sku }) => sku)].map(([sku, same]) => ({
				sku,
				quantity: same.reduce((sum, { quantity }) => sum + quantity, 0),
			}));
			const quote = await call.products.try.quote({ lines: wanted });
			if (!quote.ok) throw errors.unknownProduct(quote.error.data);
			const { lines } = quote.value;
			const totalMinor = lines.reduce(
				(sum, line) => sum + line.quantity * line.price.amountMinor,
				0,
			);
			const id = randomUUIDv7();
			return tx(async (t) => {
				const [row] = await db(t)
					.insert(table)
					.values({ id, userId, status: 'pending', lines, totalMinor })
					.returning();
				if (row === undefined) throw new Error('An insert returns its row.');
				t.emit.placed({ orderId: id, userId, lines: wanted, total: euros(totalMinor) });
				return toOrder(row);
			});
		},
		cancel: ({ id }, { principal, errors }) =>
			tx(async (t) => {
				const order = await find(t, principal.subject, id);
				if (order === undefined) throw errors.notFound({ id });
				if (order.status === 'rejected') throw errors.notCancellable({ id, status: order.status });
				if (order.status === 'cancelled') return order;
				await db(t).update(table).set({ status: 'cancelled' }).where(eq(table.id, id));
				t.emit.cancelled({ orderId: id });
				return { ...order, status: 'cancelled' };
			}),
	},
	on: {
		products: {
			stockRejected: async ({ orderId }, { t }) => {
				const reason = 'outOfStock';
				if (await settle(t, orderId, 'rejected', reason)) t.emit.rejected({ orderId, reason });
			},
		},
		payments: {
			captured: async ({ orderId }, { t }) => {
				if (await settle(t, orderId, 'confirmed')) t.emit.confirmed({ orderId });
			},
			declined: async ({ orderId }, { t }) => {
				const reason = 'declined';
				if (await settle(t, orderId, 'rejected', reason)) t.emit.rejected({ orderId, reason });
			},
		},
	},
}));

/** Changes the status of a pending order. Returns `false` if the customer has cancelled it. */
async function settle(t: Handle, id: string, status: Order['status'], reason?: Order['reason']) {
	const { rowCount } = await db(t)
		.update(table)
		.set({ status, reason: reason ?? null })
		.where(and(eq(table.id, id), eq(table.status, 'pending')));
	return rowCount === 1;
}

async function find(t: Handle, userId: string, id: string): Promise<Order | undefined> {
	const [row] = await db(t)
		.select()
		.from(table)
		.where(and(eq(table.id, id), eq(table.userId, userId)));
	return row && toOrder(row);
}

function toOrder(row: typeof table.$inferSelect): Order {
	const { id, status, reason, lines, totalMinor, createdAt } = row;
	return {
		id,
		status,
		...(reason !== null && { reason }),
		lines,
		total: euros(totalMinor),
		createdAt: createdAt.toISOString(),
	};
}
