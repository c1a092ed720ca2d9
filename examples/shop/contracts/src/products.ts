import { contract, error } from 'flotilla';
import { z } from 'zod';
import { Money } from './money.ts';
import { InvalidCursor, pageOf, paging } from './paging.ts';
import { line } from './text.ts';

export const Sku = z
	.string()
	.regex(/^[A-Za-z0-9][A-Za-z0-9-]{0,39}$/)
	.meta({ examples: ['COF-002'] });
const BySku = z.object({ sku: Sku });
const ByOrder = z.object({ orderId: z.string() });

export const Product = z
	.object({
		sku: z.string(),
		name: z.string(),
		price: Money,
		available: z.int().min(0).describe('Pieces that can be ordered now.'),
		category: z.string().optional().describe('The category in the catalogue.'),
		description: z.string().optional(),
	})
	.meta({ id: 'Product' });
export type Product = z.infer<typeof Product>;

export const Price = z.object({ sku: z.string(), price: Money }).meta({ id: 'Price' });

export const Stock = z
	.object({
		sku: z.string(),
		onHand: z.int().min(0).describe('Pieces in the warehouse.'),
		reserved: z.int().min(0).describe('Pieces that are reserved for open orders.'),
		version: z.int().min(1).describe('Grows with every change.'),
	})
	.meta({ id: 'Stock' });
export type Stock = z.infer<typeof Stock>;

export const Products = contract('products', {
	version: 1,
	description: 'The catalogue and its stock.',
	queries: {
		search: {
			description:
				'Finds products whose name or category has every word of the query, sorted by sku.',
			input: z.object({
				query: line(100).optional(),
				category: line(100).optional().describe('Only products of this category.'),
				...paging,
			}),
			output: pageOf(Product),
			slo: { latencyMs: 100, target: 0.99 },
			errors: { invalidCursor: error(InvalidCursor, { status: 422 }) },
			http: 'GET /products',
			auth: 'public',
		},
		categories: {
			description: 'Lists the categories that have products, sorted by name.',
			output: z.object({
				categories: z.array(z.object({ name: z.string(), products: z.int().min(1) })),
			}),
			http: 'GET /categories',
			auth: 'public',
		},
		get: {
			description: 'Returns one product.',
			input: BySku,
			output: Product,
			errors: { notFound: BySku },
			http: 'GET /products/{sku}',
			auth: 'public',
		},
		stock: {
			description: 'Returns the stock of a product, for operators.',
			input: BySku,
			output: Stock,
			errors: { notFound: BySku },
			http: { route: 'GET /products/{sku}/stock', version: 'version' },
			auth: 'operator',
		},
		quote: {
			description: 'Returns the current prices of some products, for other services.',
			input: z.object({ skus: z.array(Sku).min(1).max(50) }),
			output: z.object({ prices: z.array(Price) }),
			errors: { unknownProduct: error(z.object({ skus: z.array(z.string()) }), { status: 422 }) },
		},
	},
	commands: {
		adjustStock: {
			description: 'Corrects the number of pieces in the warehouse.',
			input: z.object({
				sku: Sku,
				onHand: z
					.int()
					.min(0)
					.max(1_000_000_000)
					.meta({ examples: [100] }),
				version: z
					.int()
					.min(1)
					.describe('The version of the stock that the correction is based on.'),
			}),
			output: Stock,
			errors: {
				notFound: BySku,
				// Another operator changed the stock first: read it again and decide again.
				stale: error(Stock, { status: 412 }),
				belowReserved: Stock,
			},
			http: { route: 'PUT /products/{sku}/stock', version: 'version' },
			auth: 'operator',
		},
		reserve: {
			description:
				'Reserves the stock for every line of an order, or for none. For a checkout by a saga.',
			input: ByOrder.extend({
				lines: z.array(z.object({ sku: Sku, quantity: z.int().min(1) })).max(50),
			}),
			errors: { outOfStock: ByOrder },
		},
		release: {
			description: 'Releases the stock that is reserved for an order, if there is any.',
			input: ByOrder,
		},
	},
	events: {
		stockReserved: {
			description: 'The stock for every line of an order is reserved.',
			data: z.object({ orderId: z.string(), userId: z.string(), total: Money }),
			key: 'orderId',
		},
		stockRefused: {
			description: 'At least one line of an order is out of stock, so nothing was reserved.',
			data: ByOrder,
			key: 'orderId',
		},
	},
});
