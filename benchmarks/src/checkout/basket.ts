// The baskets of the customers. Each order has another pair of products, so that orders do not all
// wait for the same row of stock, and none exceeds the payment limit.
import { catalogue } from '@shop/products';

const PRICE_MINOR_MAX = 20_000;

export const goods: readonly { readonly sku: string; readonly priceMinor: number }[] = catalogue
	.filter(({ priceMinor }) => priceMinor <= PRICE_MINOR_MAX)
	.slice(0, 50);

export interface Basket {
	readonly lines: readonly { readonly sku: string; readonly quantity: number }[];
	readonly totalMinor: number;
	readonly pieces: number;
}

export function basketOf(n: number): Basket {
	const one = goods[n % goods.length] as (typeof goods)[number];
	const other = goods[(n + 7) % goods.length] as (typeof goods)[number];
	return {
		lines: [
			{ sku: one.sku, quantity: 1 },
			{ sku: other.sku, quantity: 2 },
		],
		totalMinor: one.priceMinor + 2 * other.priceMinor,
		pieces: 3,
	};
}

/** A product that is never restocked, in a quantity above its stock. */
export const scarce: Basket['lines'][number] = {
	sku:
		catalogue.find(({ sku, onHand }) => onHand < 1_000 && !goods.some((good) => good.sku === sku))
			?.sku ?? '',
	quantity: 1_000,
};
