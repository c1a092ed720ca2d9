import {
	euros,
	type Order,
	OrderLine,
	OrderStatus,
	type Orders,
	RejectionReason,
} from '@shop/contracts';
import { json, type Reader, sql, type Transaction, type Writer } from 'flotilla';
import { z } from 'zod';
import type { Place } from './cursor.ts';
import { isFinal, type News, whenReported } from './status.ts';

const OrderRow = z.object({
	id: z.string(),
	status: OrderStatus,
	reason: RejectionReason.optional(),
	lines: z.array(OrderLine),
	totalMinor: z.int(),
	createdAtMs: z.int(),
});

const StatusRow = z.object({ status: OrderStatus });

const selectOrders = sql`
	select id, status, reason, lines, total_minor, created_at_ms from orders`;

/** Returns an order of this user; `undefined` for those of others. */
export async function findOrder(t: Reader, userId: string, id: string): Promise<Order | undefined> {
	const row = await t.first(OrderRow)`${selectOrders} where id = ${id} and user_id = ${userId}`;
	return row && toOrder(row);
}

/** Returns the orders of this user, newest first, after a position. */
export async function findOrders(
	t: Reader,
	userId: string,
	after: Place | undefined,
	limit: number,
): Promise<Order[]> {
	const behind =
		after &&
		sql`and (created_at_ms < ${after.createdAtMs}
			or (created_at_ms = ${after.createdAtMs} and id < ${after.id}))`;
	const rows = await t.all(OrderRow)`
		${selectOrders} where user_id = ${userId} ${behind ?? sql``}
		order by created_at_ms desc, id desc limit ${limit}`;
	return rows.map(toOrder);
}

export async function insertOrder(t: Writer, userId: string, order: Order): Promise<void> {
	await t.run`
		insert into orders (id, user_id, status, lines, total_minor, created_at_ms)
		values (${order.id}, ${userId}, ${order.status}, ${json(order.lines)},
			${order.total.amountMinor}, ${Date.parse(order.createdAt)})`;
}

/** Changes an order after some news, and tells the other services. Returns its status. */
export async function report(
	t: Transaction<typeof Orders>,
	orderId: string,
	news: News,
): Promise<OrderStatus> {
	const status = await statusOf(t, orderId);
	const verdict = whenReported(status, news);
	if (verdict === undefined) return status;
	if (verdict.status === 'confirmed') {
		await setStatus(t, orderId, 'confirmed');
		t.emit.confirmed({ orderId });
	} else {
		await setStatus(t, orderId, 'rejected', verdict.reason);
		t.emit.rejected({ orderId, reason: verdict.reason });
	}
	return verdict.status;
}

/** Cancels an order, unless its status is final. */
export async function cancel(t: Transaction<typeof Orders>, orderId: string): Promise<void> {
	if (isFinal(await statusOf(t, orderId))) return;
	await setStatus(t, orderId, 'cancelled');
	t.emit.cancelled({ orderId });
}

async function statusOf(t: Reader, id: string): Promise<OrderStatus> {
	return (await t.one(StatusRow)`select status from orders where id = ${id}`).status;
}

async function setStatus(
	t: Writer,
	id: string,
	status: OrderStatus,
	reason?: RejectionReason,
): Promise<void> {
	await t.run`update orders set status = ${status}, reason = ${reason} where id = ${id}`;
}

function toOrder({ totalMinor, createdAtMs, ...row }: z.infer<typeof OrderRow>): Order {
	return { ...row, total: euros(totalMinor), createdAt: new Date(createdAtMs).toISOString() };
}
