export interface Item {
	readonly sku: string;
	readonly name: string;
	readonly category: string;
	/** In cents. */
	readonly priceMinor: number;
	readonly onHand: number;
}

/** The initial products. A migration inserts them, so add further products in a new migration. */
export const catalogue: readonly Item[] = [
	{ sku: 'BEANS', name: 'Espresso beans', category: 'Coffee', priceMinor: 1_890, onHand: 500 },
	{ sku: 'GRINDER', name: 'Hand grinder', category: 'Coffee', priceMinor: 7_900, onHand: 5 },
	{ sku: 'MACHINE', name: 'Espresso machine', category: 'Coffee', priceMinor: 149_000, onHand: 20 },
	{ sku: 'SENCHA', name: 'Sencha', category: 'Tea', priceMinor: 1_250, onHand: 300 },
];
