import { contract, error, stream } from 'flotilla';
import { z } from 'zod';
import { Money } from './money.ts';
import { InvalidCursor, pageOf, paging } from './paging.ts';
import { Paid } from './payments.ts';
import { Sku } from './products.ts';

const OrderId = z.string().regex(/^[A-Za-z0-9-]{1,64}$/);
const ById = z.object({ id: OrderId });

export const NewOrder = z
	.object({
		lines: z
			.array(z.object({ sku: Sku, quantity: z.int().min(1).max(1_000) }))
			.min(1)
			.max(50)
			.describe('Quantities of lines with the same sku are added.'),
	})
	.meta({ id: 'NewOrder' });

export type NewOrder = z.infer<typeof NewOrder>;

export const OrderLine = z
	.object({
		sku: z.string(),
		quantity: z.int().min(1),
		price: Money.describe('The price of one piece when the order was placed.'),
	})
	.meta({ id: 'OrderLine' });
export type OrderLine = z.infer<typeof OrderLine>;

export const OrderStatus = z
	.enum(['pending', 'confirmed', 'rejected', 'cancelled'])
	.meta({ id: 'OrderStatus' });
export type OrderStatus = z.infer<typeof OrderStatus>;

export const RejectionReason = z.enum(['outOfStock', 'declined']).meta({ id: 'RejectionReason' });
export type RejectionReason = z.infer<typeof RejectionReason>;

export const Order = z
	.object({
		id: z.string(),
		status: OrderStatus,
		reason: RejectionReason.optional().describe('Why it was rejected.'),
		lines: z.array(OrderLine),
		total: Money,
		createdAt: z.iso.datetime(),
	})
	.meta({ id: 'Order' });
export type Order = z.infer<typeof Order>;

/**
 * The number that customers see: `3F9A-04C2-77B1`. It is the end of the id, whose 48 bits are random. The start of an id is
 * its time, which orders share; a counter would make all orders wait for one row.
 */
export function orderNumber(id: string): string {
	return id
		.slice(-12)
		.toUpperCase()
		.replaceAll(/(.{4})\B/g, '$1-');
}

export const Timeline = z
	.object({
		isOver: z.boolean().describe('Whether the steps can no longer change.'),
		steps: z.array(
			z.object({
				name: z.string(),
				state: z.enum(['begun', 'waits', 'done', 'rejected', 'compensated']),
				at: z.iso.datetime(),
			}),
		),
	})
	.meta({ id: 'Timeline' });
export type Timeline = z.infer<typeof Timeline>;

export const SoldProduct = z.object({ sku: z.string(), pieces: z.int().min(1) });

const AboutOrder = z.object({ orderId: z.string() });

const Placed = AboutOrder.extend({
	userId: z.string(),
	lines: z.array(z.object({ sku: z.string(), quantity: z.int().min(1) })),
	total: Money,
});

export const Orders = contract('orders', {
	version: 1,
	description: 'Places orders and tracks their status.',
	queries: {
		get: {
			description: 'Returns one of your orders.',
			input: ById,
			output: Order,
			errors: { notFound: ById },
			http: 'GET /orders/{id}',
			auth: 'user',
		},
		list: {
			description: 'Lists your orders, newest first.',
			input: z.object(paging),
			output: pageOf(Order),
			errors: { invalidCursor: error(InvalidCursor, { status: 422 }) },
			http: 'GET /orders',
			auth: 'user',
		},
		watch: {
			description:
				'Streams one of your orders: its current state, then each change until it is final.',
			input: ById,
			output: stream(Order),
			errors: { notFound: ById },
			http: 'GET /orders/{id}/events',
			auth: 'user',
		},
		timeline: {
			description: 'Returns the steps of the checkout of one of your orders, for 7 days.',
			input: ById,
			output: Timeline,
			errors: { notFound: ById },
			http: 'GET /orders/{id}/timeline',
			auth: 'user',
		},
		payment: {
			description: 'Returns how one of your orders was paid.',
			input: ById,
			output: Paid,
			errors: { notFound: ById },
			http: 'GET /orders/{id}/payment',
			auth: 'user',
		},
		ofCustomer: {
			description: 'Lists the orders of a customer, newest first.',
			input: z.object({ userId: z.string().regex(/^[A-Za-z0-9-]{1,64}$/), ...paging }),
			output: pageOf(Order),
			errors: { invalidCursor: error(InvalidCursor, { status: 422 }) },
			http: 'GET /customers/{userId}/orders',
			auth: 'operator',
		},
		popular: {
			description: 'Lists the ten products with the most pieces in confirmed orders.',
			output: z.object({ products: z.array(SoldProduct) }),
			http: 'GET /popular-products',
			auth: 'public',
		},
		revenue: {
			description: 'Sums up the confirmed orders of the last 90 days that have some, newest first.',
			output: z.object({
				days: z.array(
					z.object({
						day: z.iso.date().describe('When they were placed, in UTC.'),
						orders: z.int(),
						revenue: Money,
					}),
				),
			}),
			http: 'GET /revenue',
			auth: 'operator',
		},
	},
	commands: {
		place: {
			description: 'Places an order. Stock and payment are checked a moment later.',
			input: NewOrder,
			output: Order,
			slo: { latencyMs: 300, target: 0.99 },
			errors: { unknownProduct: error(z.object({ skus: z.array(z.string()) }), { status: 422 }) },
			http: {
				route: 'POST /orders',
				status: 201,
				awaitOutcome: { watch: 'watch', while: { status: 'pending' } },
			},
			auth: 'user',
		},
		cancel: {
			description: 'Cancels an order, refunds its payment and releases its stock.',
			input: ById,
			output: Order,
			errors: {
				notFound: ById,
				notCancellable: error(z.object({ id: z.string(), status: OrderStatus }), { status: 409 }),
			},
			http: 'POST /orders/{id}/cancel',
			auth: 'user',
		},
		checkOut: {
			description: 'Reserves, charges and settles an order: a saga, which `place` begins.',
			input: Placed,
			errors: { notConfirmed: AboutOrder },
		},
		importOld: { description: 'Gives streams to the orders from before event sourcing.' },
	},
	events: {
		opened: {
			description:
				'The history of an order begins: of a new one, or of one from before event sourcing.',
			data: AboutOrder.extend({ userId: z.string(), order: Order }),
			key: 'orderId',
		},
		placed: {
			description: 'A customer placed an order. Nothing is reserved or paid yet.',
			data: Placed.extend({
				hasSaga: z.boolean().optional().describe('Whether a saga reserves and charges.'),
			}),
			key: 'orderId',
		},
		confirmed: {
			description: 'The stock of an order is reserved, and it is paid.',
			data: AboutOrder,
			key: 'orderId',
		},
		rejected: {
			description:
				'An order failed: out of stock, or payment declined. Other services undo their part.',
			data: z.object({ orderId: z.string(), reason: RejectionReason }),
			key: 'orderId',
		},
		cancelled: {
			description: 'The customer cancelled an order. Other services undo their part.',
			data: AboutOrder,
			key: 'orderId',
		},
	},
});
