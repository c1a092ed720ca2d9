import type { Order, Timeline } from '@shop/contracts';
import { isDeclaredError, type Writer } from 'flotilla';
import { z } from 'zod';
import type { Handlers, OrdersEnvironment } from './needs.ts';
import { cancel, settle } from './order.ts';
import type { CheckoutResult } from './status.ts';

/**
 * The checkout as a saga: one function directs the other services. Unless the order ends confirmed, the platform
 * compensates the steps, the last one first.
 */
export function checkOut({ call, saga }: OrdersEnvironment): Handlers['commands']['checkOut'] {
	return ({ orderId, userId, lines, total }, { commandId, errors }) =>
		saga(async (s) => {
			await s.tx('begin', (t) => remember(t, orderId, commandId), {
				// When an operator compensates the saga, the order must not stay pending.
				compensate: (_, t) => cancel(t, orderId),
			});
			let result: CheckoutResult = 'captured';
			try {
				await s.step('reserve', () => call.products.reserve({ orderId, lines }), {
					compensateWith: ({ products }) => products.release({ orderId }),
				});
				await s.step('charge', () => call.payments.charge({ orderId, userId, total }), {
					compensateWith: ({ payments }) => payments.refund({ orderId }),
				});
			} catch (rejection) {
				// Only a declared error rejects a step. After any other one it runs again.
				result = isDeclaredError(rejection, 'outOfStock') ? 'outOfStock' : 'declined';
			}
			// The customer may have cancelled the order in the meantime.
			const status = await s.tx('settle', (t) => settle(t, orderId, result));
			if (status !== 'confirmed') throw errors.notConfirmed({ orderId });
		});
}

/** A saga has the id of its order, unless a job of an earlier release has begun it. */
async function remember(t: Writer, orderId: string, sagaId: string): Promise<void> {
	if (sagaId === orderId) return;
	await t.run`insert into checkouts (order_id, saga_id) values (${orderId}, ${sagaId})`;
}

const CheckoutRow = z.object({ sagaId: z.string() });

/** Returns the steps of the saga of an order; none if it has no saga, or no longer. */
export async function checkoutOf(
	{ read, sagaStatus }: OrdersEnvironment,
	{ id, status }: Order,
): Promise<Timeline> {
	const row = await read(
		(t) => t.first(CheckoutRow)`select saga_id from checkouts where order_id = ${id}`,
	);
	const timeline = await sagaStatus(row?.sagaId ?? id);
	if (timeline === undefined) return { isOver: status !== 'pending', steps: [] };
	return {
		isOver: timeline.hasEnded,
		steps: timeline.steps.map(({ atMs, ...step }) => ({
			...step,
			at: new Date(atMs).toISOString(),
		})),
	};
}
