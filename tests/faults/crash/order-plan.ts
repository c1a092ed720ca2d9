import type { SeededRandom } from './seeded-random.ts';

/** The fields of an order that the test needs. */
export interface Order {
	readonly id: string;
	readonly status: 'pending' | 'confirmed' | 'rejected' | 'cancelled';
	readonly lines: readonly Line[];
	readonly total: { readonly amountMinor: number };
}

interface Line {
	readonly sku: string;
	readonly quantity: number;
}

/** The behaviour of a customer with one order. */
export interface OrderPlan {
	/** The idempotency key. */
	readonly key: string;
	readonly lines: readonly Line[];
	/** How long the gateway waits for the order to be decided. */
	readonly waitSeconds: number;
	/** Whether the customer sends the order again under the same key after its response. */
	readonly again: boolean;
	readonly cancel: boolean;
}

/** Products with plenty of stock. */
const ample = ['COF-001', 'TEA-001', 'KIT-009', 'STA-007', 'POW-001', 'BAT-004'];
/** Products above the payment limit. */
const dear = ['COF-011', 'GAR-011', 'BED-011'];
/** Products with less stock than the customers want. */
export const scarceStock: Readonly<Record<string, number>> = { 'TEA-010': 12, 'LIG-010': 12 };

export const skus: readonly string[] = [...ample, ...dear, ...Object.keys(scarceStock)];

/** Plans an order. Most succeed; some are declined, sold out or cancelled. */
export function planOrder(index: number, random: SeededRandom): OrderPlan {
	const chance = random.next();
	const last =
		chance < 0.1
			? random.pick(dear)
			: chance < 0.25
				? random.pick(Object.keys(scarceStock))
				: random.pick(ample);
	const first = random.pick(ample.filter((sku) => sku !== last));
	return {
		key: `order-${index}`,
		lines: [
			{ sku: first, quantity: random.between(1, 2) },
			{ sku: last, quantity: 1 },
		],
		waitSeconds: random.pick([0, 0, 2]),
		again: random.next() < 0.1,
		cancel: random.next() < 0.15,
	};
}
