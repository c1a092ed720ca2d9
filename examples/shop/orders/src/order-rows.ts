// Orders as rows: in the projection by customer, and in the table `orders`, which had them before event sourcing.
import { euros, type Order, OrderLine, OrderStatus, RejectionReason } from '@shop/contracts';
import { type Reader, type Sql, sql, type Writer } from 'flotilla';
import { z } from 'zod';

export const columns: Sql = sql`id, user_id, status, reason, lines, total_minor, created_at_ms`;

export const OrderRow = z.object({
	id: z.string(),
	userId: z.string(),
	status: OrderStatus,
	reason: RejectionReason.optional(),
	lines: z.array(OrderLine),
	totalMinor: z.int(),
	createdAtMs: z.int(),
});

type OwnedOrder = Order & { readonly userId: string };

export function toOrder({ totalMinor, createdAtMs, ...row }: z.infer<typeof OrderRow>): OwnedOrder {
	return { ...row, total: euros(totalMinor), createdAt: new Date(createdAtMs).toISOString() };
}

export async function findOldOrder(t: Reader, id: string): Promise<OwnedOrder | undefined> {
	const row = await t.first(OrderRow)`select ${columns} from orders where id = ${id}`;
	return row && toOrder(row);
}

/** Returns the next old orders. The caller must begin their streams in this transaction. */
export async function takeOldOrders(t: Writer): Promise<OwnedOrder[]> {
	const rows = await t.all(OrderRow)`
		update orders set has_stream = true
		where id in (select id from orders where has_stream = false limit 100) returning ${columns}`;
	return rows.map(toOrder);
}
