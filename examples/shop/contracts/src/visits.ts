import { contract } from 'flotilla';
import { z } from 'zod';
import { Sku } from './products.ts';

const BySku = z.object({ sku: Sku });

export const Visits = contract('visits', {
	version: 1,
	description: 'Baskets and views of products. They work during a partition, and may be behind.',
	queries: {
		basket: {
			description: 'Returns your basket, sorted by sku.',
			output: z.object({ lines: z.array(BySku.extend({ quantity: z.int().min(1) })) }),
			http: 'GET /basket',
			auth: 'user',
		},
	},
	commands: {
		setQuantity: {
			description: 'Sets the quantity of a product in your basket. 0 removes it.',
			input: BySku.extend({
				quantity: z
					.int()
					.min(0)
					.max(1_000)
					.meta({ examples: [2] }),
			}),
			errors: { basketFull: BySku, notFound: BySku },
			http: 'PUT /basket/{sku}',
			auth: 'user',
			idempotent: true,
		},
		countView: {
			description: 'Counts a view of a product. A retried call may count twice.',
			input: BySku,
			output: z.object({ views: z.int() }),
			errors: { notFound: BySku },
			http: 'POST /products/{sku}/views',
			auth: 'public',
			idempotent: true,
		},
	},
});
