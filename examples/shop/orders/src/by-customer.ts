import { type Order, Orders } from '@shop/contracts';
import { json, type Reader, sql } from 'flotilla';
import { projection } from 'flotilla/projections';
import { cursorBehind, type Place } from './cursor.ts';
import { columns, OrderRow, toOrder } from './order-rows.ts';

/** The read model "orders by customer". A stream can only be found by the id of its order. */
export const byCustomer = projection('by_customer', {
	version: 1,
	tables: {
		orders: {
			columns: `
				id text primary key, user_id text not null, status text not null, reason text,
				lines jsonb not null, total_minor bigint not null, created_at_ms bigint not null`,
			indexes: ['user_id, created_at_ms, id'],
		},
	},
	from: { orders: Orders },
	on: {
		orders: {
			opened: ({ userId, order }, { t, tables }) => t.run`
				insert into ${tables.orders} (${columns})
				values (${order.id}, ${userId}, ${order.status}, ${order.reason}, ${json(order.lines)},
					${order.total.amountMinor}, ${Date.parse(order.createdAt)})`,
			confirmed: ({ orderId }, { t, tables }) => t.run`
				update ${tables.orders} set status = 'confirmed' where id = ${orderId}`,
			rejected: ({ orderId, reason }, { t, tables }) => t.run`
				update ${tables.orders} set status = 'rejected', reason = ${reason} where id = ${orderId}`,
			cancelled: ({ orderId }, { t, tables }) => t.run`
				update ${tables.orders} set status = 'cancelled' where id = ${orderId}`,
		},
	},
});

/** Returns a page of the orders of a user, newest first. It includes old orders that wait for their import. */
export async function findOrders(
	t: Reader,
	userId: string,
	{ after, limit }: { readonly after: Place | undefined; readonly limit: number },
): Promise<{ items: Order[]; nextCursor?: string }> {
	const table = byCustomer.tables.orders;
	const behind = after ? sql`and (created_at_ms, id) < (${after.createdAtMs}, ${after.id})` : sql``;
	const rows = await t.all(OrderRow)`
		select ${columns} from ${table} where user_id = ${userId} ${behind}
		union all
		select ${columns} from orders where user_id = ${userId} ${behind}
			and not exists (select 1 from ${table} as known where known.id = orders.id)
		order by created_at_ms desc, id desc limit ${limit + 1}`;
	const found = rows.map(toOrder).map(({ userId: _, ...order }) => order);
	const items = found.slice(0, limit);
	const last = found.length > limit ? items.at(-1) : undefined;
	return last === undefined ? { items } : { items, nextCursor: cursorBehind(last) };
}
