// The rows with which the tables begin. The load generator inserts them, and expects them in responses.
import type { Article, Item, Shipment } from './store/model.ts';

export const ITEMS = 20_000;
export const SHIPMENTS = 2_000;
export const ARTICLES = 1_000;

const EPOCH_MS = Date.UTC(2026, 0, 1);
const DAY_MS = 86_400_000;
const STATES = ['packed', 'sent', 'delivered'] as const;
const PHRASES = [
	'Größere Änderungen an der Straße dauern länger.',
	'Съешь же ещё этих мягких французских булок.',
	'東京の倉庫から毎朝九時に出荷します。',
	'Un café « très serré » coûte 2 € ☕🙂',
	'تصل الشحنة صباح يوم الخميس.',
];

/** Returns the records with the ids after `after`. */
export function recordsOf<One>(recordOf: (id: number) => One, count: number, after = 0): One[] {
	return Array.from({ length: count }, (_, index) => recordOf(after + index + 1));
}

export function itemOf(id: number): Item {
	return {
		id,
		sku: `SKU-${id}`,
		name: `Item number ${id}`,
		description: `A description of ordinary length for item ${id}`,
		priceMinor: 100 + id,
		stock: 1_000_000,
		active: true,
	};
}

export function shipmentOf(id: number): Shipment {
	const state = STATES[id % STATES.length] ?? 'packed';
	const createdAtMs = EPOCH_MS + id * 61_007;
	return {
		id,
		reference: `0193b6a0-5c1e-4000-8000-${id.toString(16).padStart(12, '0')}`,
		state,
		weightKg: id % 4 === 0 ? null : id / 8,
		note: id % 5 === 0 ? `Leave it at door ${id}` : null,
		createdAt: new Date(createdAtMs).toISOString(),
		deliveredAt: state === 'delivered' ? new Date(createdAtMs + DAY_MS).toISOString() : null,
	};
}

export function articleOf(id: number): Article {
	const phrase = (offset: number) => `${PHRASES[(id + offset) % PHRASES.length]} ${id}`;
	return {
		id,
		title: phrase(0),
		content: {
			author: { name: `Zoë Müller ${id}`, address: { city: 'Łódź', zip: `9${id}` } },
			tags: ['café', '配送', `tag-${id % 7}`],
			sections: [1, 2, 3].map((section) => ({
				heading: phrase(section),
				paragraphs: [phrase(section + 1), `"${phrase(section + 2)}"\n`],
				...(section === 2 && { rating: (id % 10) / 2 }),
			})),
		},
	};
}
