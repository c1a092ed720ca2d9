import { type Order, type OrderStatus, Orders } from '@shop/contracts';
import type { Reader, Writer } from 'flotilla';
import { aggregate, type NewEvent } from 'flotilla/event-sourcing';
import { findOldOrder } from './order-rows.ts';
import { OrderState } from './order-state.ts';
import { type CheckoutResult, isFinal, statusAfter } from './status.ts';

const { opened, confirmed, rejected, cancelled } = Orders.definition.events;
/** They are events of the contract, so one row is both history and message. */
const events = { opened, confirmed, rejected, cancelled };

/** An order is the sum of its events. No table has its state, apart from projections. */
export const OrderStream = aggregate('order', {
	state: OrderState,
	initial: null,
	events,
	evolve: {
		opened: (_, { userId, order }) => ({ ...order, userId }),
		confirmed: (order) => order && { ...order, status: 'confirmed' as const },
		rejected: (order, { reason }) => order && { ...order, status: 'rejected' as const, reason },
		cancelled: (order) => order && { ...order, status: 'cancelled' as const },
	},
});

/** Returns an order of this user; `undefined` for those of others. */
export async function findOrder(t: Reader, userId: string, id: string): Promise<Order | undefined> {
	const found = (await OrderStream.at(t, id)).state ?? (await findOldOrder(t, id));
	if (found === undefined) return undefined;
	const { userId: owner, ...order } = found;
	return owner === userId ? order : undefined;
}

/** Begins the stream of an order, unless it has one. */
export async function open(t: Writer, userId: string, order: Order): Promise<void> {
	await OrderStream.change(t, order.id, (state) =>
		state === null ? [{ opened: { orderId: order.id, userId, order } }] : [],
	);
}

/** Confirms or rejects a pending order after a result of its checkout. Returns its status. */
export function settle(t: Writer, orderId: string, result: CheckoutResult): Promise<OrderStatus> {
	return change(t, orderId, (status) => {
		const verdict = statusAfter(status, result);
		if (verdict === undefined) return [];
		if (verdict.status === 'confirmed') return [{ confirmed: { orderId } }];
		return [{ rejected: { orderId, reason: verdict.reason } }];
	});
}

/** Cancels an order, unless its status is final. Returns its status. */
export function cancel(t: Writer, orderId: string): Promise<OrderStatus> {
	return change(t, orderId, (status) => (isFinal(status) ? [] : [{ cancelled: { orderId } }]));
}

async function change(
	t: Writer,
	id: string,
	decide: (status: OrderStatus) => NewEvent<typeof events>[],
): Promise<OrderStatus> {
	const { state } = await OrderStream.change(t, id, (order) => (order ? decide(order.status) : []));
	if (state !== null) return state.status;
	// The import has not reached this order yet.
	const old = await findOldOrder(t, id);
	if (old === undefined) throw new Error(`there is no order ${id}`);
	const { userId, ...order } = old;
	await open(t, userId, order);
	return change(t, id, decide);
}
