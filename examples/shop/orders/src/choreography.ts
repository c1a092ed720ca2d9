import type { Handlers } from './needs.ts';
import { settle } from './order.ts';

/**
 * The checkout as a choreography: there is no coordinator, and each service reacts to the events of the others.
 *
 * ```
 * orders.placed ─> products.stockReserved ─> payments.captured ─> orders.confirmed
 *              │                         └──> payments.declined ─> orders.rejected ─> products
 *              └─> products.stockRefused ────────────────────────> orders.rejected
 * orders.cancelled, at any moment before or after ───────────────> products, payments
 * ```
 *
 * When an order is rejected or cancelled, the other services undo their part. Events of one service about one order
 * arrive in order. Events of different services do not, so subscribers must accept any order.
 */
export const choreography: NonNullable<Handlers['on']> = {
	products: {
		stockRefused: ({ orderId }, { t }) => settle(t, orderId, 'outOfStock'),
	},
	payments: {
		captured: ({ orderId }, { t }) => settle(t, orderId, 'captured'),
		declined: ({ orderId }, { t }) => settle(t, orderId, 'declined'),
	},
};
