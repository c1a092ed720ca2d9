import type { Order, Timeline } from '@shop/contracts';
import { isDeclaredError } from 'flotilla';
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
			await s.tx(
				'begin',
				(t) => t.run`insert into checkouts (order_id, saga_id) values (${orderId}, ${commandId})`,
				// When an operator compensates the saga, the order must not stay pending.
				{ compensate: (_, t) => cancel(t, orderId) },
			);
			let result: CheckoutResult = 'captured';
			try {
				await s.step('reserve', () => call.products.reserve({ orderId, lines }), {
					compensate: () => call.products.release({ orderId }),
				});
				await s.step('charge', () => call.payments.charge({ orderId, userId, total }), {
					compensate: () => call.payments.refund({ orderId }),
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

const CheckoutRow = z.object({ sagaId: z.string() });

/** Returns the steps of the saga of an order; none if it has no saga, not yet or no longer. */
export async function checkoutOf(
	{ read, timelineOf }: OrdersEnvironment,
	{ id, status }: Order,
): Promise<Timeline> {
	const row = await read(
		(t) => t.first(CheckoutRow)`select saga_id from checkouts where order_id = ${id}`,
	);
	const timeline = row && (await timelineOf(row.sagaId));
	if (timeline === undefined) return { isOver: status !== 'pending', steps: [] };
	return {
		isOver: timeline.state === 'ended',
		steps: timeline.steps.map(({ atMs, ...step }) => ({
			...step,
			at: new Date(atMs).toISOString(),
		})),
	};
}
