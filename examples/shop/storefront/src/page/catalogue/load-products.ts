import type { Product } from '@shop/contracts';
import { isDeclaredError } from 'flotilla/client';
import { products } from '../connection/clients.ts';

/** Loads products by their skus. The result lacks those that are no longer sold. */
export async function loadProducts(
	skus: readonly string[],
	signal: AbortSignal,
): Promise<ReadonlyMap<string, Product>> {
	const found = await Promise.all(
		skus.map((sku) =>
			products.get({ sku }, { signal, consistency: 'causal' }).catch((error: unknown) => {
				if (!isDeclaredError(error, 'notFound')) throw error;
			}),
		),
	);
	return new Map(found.flatMap((product) => (product ? [[product.sku, product]] : [])));
}
