import { type Transform, transform } from '@flotilla/gateway';
import { Products } from '@shop/contracts';
import { z } from 'zod';

const Category = z.object({
	name: z.string(),
	products: z.int().min(1),
	href: z.string().describe('The path that lists its products.'),
});

/** Fields that only clients of REST get: services know nothing of paths. */
export const transforms: readonly Transform[] = [
	transform(Products, 'categories', {
		output: z.object({ categories: z.array(Category) }),
		map: ({ categories }) => ({
			categories: categories.map((category) => ({
				...category,
				href: `/v1/products?category=${encodeURIComponent(category.name)}`,
			})),
		}),
	}),
];
