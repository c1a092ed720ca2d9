import { contract, error, stream } from 'flotilla';
import { z } from 'zod';

/** The issuer of the customers' tokens. */
export const issuer = 'shop';

const Money = z.object({ amountMinor: z.int(), currency: z.literal('EUR') });
export const euros = (amountMinor: number) => ({ amountMinor, currency: 'EUR' as const });

const text = z
	.string()
	.max(100)
	.regex(/^\P{Cc}*$/u);
const paging = {
	limit: z.int().min(1).max(100).default(20),
	cursor: z.base64url().max(200).optional(),
};
const pageOf = <Item extends z.ZodType>(item: Item) =>
	z.object({ items: z.array(item), nextCursor: z.string().optional() });
const invalidCursor = error(z.object({ cursor: z.string() }), { status: 422 });

const email = z.email().max(254);
const Key = z.record(z.enum(['kty', 'crv', 'x', 'kid', 'alg', 'use']), z.string());
const Keys = z.object({ keys: z.array(Key) });

export const Users = contract('users', {
	version: 1,
	queries: { keys: { output: Keys, http: 'GET /keys', auth: 'public' } },
	commands: {
		register: {
			input: z.object({ email, name: text.min(1), password: z.string().min(8).max(128) }),
			output: z.object({ id: z.string(), email, name: text }),
			errors: { emailTaken: z.object({ email }) },
			http: { route: 'POST /users', status: 201 },
			auth: 'public',
		},
		signIn: {
			input: z.object({ email, password: z.string().max(128) }),
			output: z.object({ token: z.string() }),
			errors: { wrongCredentials: error(z.object({}), { status: 401 }) },
			http: { route: 'POST /sessions', status: 201, limitAttemptsBy: 'email' },
			auth: 'public',
			// Keeps the token out of the idempotency records.
			idempotent: true,
		},
		prepareKeys: { output: Keys, idempotent: true },
	},
});

const sku = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,39}$/);
const BySku = z.object({ sku });
const Product = z.object({ sku, name: z.string(), price: Money, available: z.int() });
export const Stock = z.object({ sku, onHand: z.int(), reserved: z.int(), version: z.int() });
export const Line = z.object({ sku, quantity: z.int().min(1) });
const unknownProduct = error(z.object({ skus: z.array(sku) }), { status: 422 });
const AboutOrder = z.object({ orderId: z.string() });
const Bill = AboutOrder.extend({ userId: z.string(), total: Money });

export const Products = contract('products', {
	version: 1,
	queries: {
		search: {
			input: z.object({ query: text.optional(), ...paging }),
			output: pageOf(Product),
			errors: { invalidCursor },
			http: 'GET /products',
			auth: 'public',
		},
		get: {
			input: BySku,
			output: Product,
			errors: { notFound: BySku },
			http: 'GET /products/{sku}',
			auth: 'public',
		},
		stock: {
			input: BySku,
			output: Stock,
			errors: { notFound: BySku },
			http: { route: 'GET /products/{sku}/stock', version: 'version' },
			auth: 'operator',
		},
		quote: {
			input: z.object({ lines: z.array(Line).min(1).max(50) }),
			output: z.object({ lines: z.array(Line.extend({ price: Money })) }),
			errors: { unknownProduct },
		},
	},
	commands: {
		adjustStock: {
			input: z.object({ sku, onHand: z.int().min(0).max(1e9), version: z.int().min(1) }),
			output: Stock,
			errors: { notFound: BySku, stale: error(Stock, { status: 412 }), belowReserved: Stock },
			http: { route: 'PUT /products/{sku}/stock', version: 'version' },
			auth: 'operator',
		},
	},
	events: {
		stockReserved: { data: Bill, key: 'orderId' },
		stockRejected: { data: AboutOrder, key: 'orderId' },
	},
});

const ById = z.object({ id: z.string().regex(/^[A-Za-z0-9-]{1,64}$/) });
const Reason = z.enum(['outOfStock', 'declined']);
const NewLine = z.object({ sku, quantity: z.int().min(1).max(1_000) });
export const Order = z.object({
	id: z.string(),
	status: z.enum(['pending', 'confirmed', 'rejected', 'cancelled']),
	reason: Reason.optional(),
	lines: z.array(Line.extend({ price: Money })),
	total: Money,
	createdAt: z.iso.datetime(),
});
export type Order = z.infer<typeof Order>;

export const Orders = contract('orders', {
	version: 1,
	queries: {
		get: {
			input: ById,
			output: Order,
			errors: { notFound: ById },
			http: 'GET /orders/{id}',
			auth: 'user',
		},
		list: {
			input: z.object(paging),
			output: pageOf(Order),
			errors: { invalidCursor },
			http: 'GET /orders',
			auth: 'user',
		},
		watch: { input: ById, output: stream(Order), errors: { notFound: ById }, auth: 'user' },
	},
	commands: {
		place: {
			input: z.object({ lines: z.array(NewLine).min(1).max(50) }),
			output: Order,
			errors: { unknownProduct },
			http: {
				route: 'POST /orders',
				status: 201,
				// The gateway holds the response until the order is confirmed or rejected.
				awaitOutcome: { watch: 'watch', while: { status: 'pending' } },
			},
			auth: 'user',
		},
		cancel: {
			input: ById,
			output: Order,
			errors: { notFound: ById, notCancellable: Order.pick({ id: true, status: true }) },
			http: 'POST /orders/{id}/cancel',
			auth: 'user',
		},
	},
	events: {
		placed: { data: Bill.extend({ lines: z.array(Line) }), key: 'orderId' },
		confirmed: { data: AboutOrder, key: 'orderId' },
		rejected: { data: AboutOrder.extend({ reason: Reason }), key: 'orderId' },
		cancelled: { data: AboutOrder, key: 'orderId' },
	},
});

export const Account = z.object({ name: z.string(), balanceMinor: z.int(), currency: z.string() });

export const Payments = contract('payments', {
	version: 1,
	queries: {
		ledger: {
			output: z.object({ accounts: z.array(Account) }),
			http: 'GET /ledger',
			auth: 'operator',
		},
	},
	events: {
		captured: { data: AboutOrder, key: 'orderId' },
		declined: { data: AboutOrder, key: 'orderId' },
	},
});
