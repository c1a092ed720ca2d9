import { randomUUIDv7 } from 'node:crypto';
import { json, type Reader, service, sql, type Writer } from 'flotilla';
import { z } from 'zod';
import { euros, Order, Orders, Payments, Products } from './contracts.ts';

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
				created_at_ms bigint not null
			);
			create index orders_of_user on orders (user_id, created_at_ms, id);`,
	},
];

const Row = Order.omit({ total: true, createdAt: true }).extend({
	totalMinor: z.int(),
	createdAtMs: z.int(),
});

const needs = { products: Products, payments: Payments };

export const orders = service(Orders, { needs, migrations }, ({ call, read, tx, live }) => ({
	queries: {
		get: async ({ id }, { principal, errors }) => {
			const order = await read((t) => find(t, principal.subject, id));
			if (order === undefined) throw errors.notFound({ id });
			return order;
		},
		list: async ({ limit, cursor }, { principal, errors }) => {
			let older = sql``;
			if (cursor !== undefined) {
				const text = Buffer.from(cursor, 'base64url').toString();
				const [, createdAtMs, id] = /^(\d{1,15}) ([\w-]+)$/.exec(text) ?? [];
				if (id === undefined) throw errors.invalidCursor({ cursor });
				older = sql`and (created_at_ms, id) < (${Number(createdAtMs)}, ${id})`;
			}
			const rows = await read(
				(t) => t.all(Row)`
					select * from orders where user_id = ${principal.subject} ${older}
					order by created_at_ms desc, id desc limit ${limit + 1}`,
			);
			const last = rows.length > limit ? rows[limit - 1] : undefined;
			const nextCursor =
				last && Buffer.from(`${last.createdAtMs} ${last.id}`).toString('base64url');
			return { items: rows.slice(0, limit).map(toOrder), nextCursor };
		},
		// `live` reads again after each event of this service whose key is the id.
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
			// A transaction function may run again, so calls to other services come before it.
			const quote = await call.products.try.quote({ lines: wanted });
			if (!quote.ok) throw errors.unknownProduct(quote.error.data);
			const { lines } = quote.value;
			const totalMinor = lines.reduce(
				(sum, line) => sum + line.quantity * line.price.amountMinor,
				0,
			);
			const [id, createdAtMs] = [randomUUIDv7(), Date.now()];
			return tx(async (t) => {
				await t.run`
					insert into orders (id, user_id, status, lines, total_minor, created_at_ms)
					values (${id}, ${userId}, 'pending', ${json(lines)}, ${totalMinor}, ${createdAtMs})`;
				t.emit.placed({ orderId: id, userId, lines: wanted, total: euros(totalMinor) });
				return toOrder({ id, status: 'pending', lines, totalMinor, createdAtMs });
			});
		},
		cancel: ({ id }, { principal, errors }) =>
			tx(async (t) => {
				const order = await find(t, principal.subject, id);
				if (order === undefined) throw errors.notFound({ id });
				if (order.status === 'rejected') throw errors.notCancellable({ id, status: order.status });
				if (order.status === 'cancelled') return order;
				await t.run`update orders set status = 'cancelled' where id = ${id}`;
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
async function settle(t: Writer, id: string, status: Order['status'], reason?: Order['reason']) {
	const { changes } = await t.run`
		update orders set status = ${status}, reason = ${reason ?? null}
		where id = ${id} and status = 'pending'`;
	return changes > 0;
}

async function find(t: Reader, userId: string, id: string): Promise<Order | undefined> {
	const row = await t.first(Row)`select * from orders where id = ${id} and user_id = ${userId}`;
	return row && toOrder(row);
}

function toOrder({ totalMinor, createdAtMs, ...row }: z.infer<typeof Row>): Order {
	return { ...row, total: euros(totalMinor), createdAt: new Date(createdAtMs).toISOString() };
}
