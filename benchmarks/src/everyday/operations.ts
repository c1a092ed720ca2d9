// The requests of the rows. Each has another input, and checks the whole response.
import { randomUUID } from 'node:crypto';
import { ARTICLES, articleOf, ITEMS, itemOf, recordsOf, SHIPMENTS, shipmentOf } from './records.ts';
import { assertSame, type RunningStore } from './running-store.ts';
import type { Sale } from './store/model.ts';

export type Operation = (store: RunningStore) => Promise<void>;

/** So many items are a little less than 1 MiB of JSON. */
const UPLOADED_ITEMS = 6_200;

/** Spreads consecutive operations over the table. */
const idOf = (n: number): number => 1 + ((n * 7_919) % ITEMS);

const keyed = () => ({ 'idempotency-key': randomUUID() });

export const get =
	(path: string): Operation =>
	(store) => {
		const id = idOf(store.next());
		return store.expect({ method: 'GET', path: `/v1/${path}/${id}` }, store.item(id));
	};

export const details: Operation = (store) => {
	const id = idOf(store.next());
	return store.expect(
		{ method: 'GET', path: `/v1/details/${id}` },
		{ item: store.item(id), count: 0 },
	);
};

function page(
	store: RunningStore,
	{ path, limit, rows }: { path: string; limit: number; rows: number },
	recordOf: (id: number) => object,
): Promise<void> {
	const after = store.next() % (rows - limit);
	const request = { method: 'GET', path: `/v1/${path}?after=${after}&limit=${limit}` };
	return store.expect(request, { items: recordsOf(recordOf, limit, after) });
}

export const list =
	(path: string, limit: number): Operation =>
	(store) =>
		page(store, { path, limit, rows: ITEMS }, store.item);
export const shipments: Operation = (store) =>
	page(store, { path: 'shipments', limit: 500, rows: SHIPMENTS }, shipmentOf);
export const articles: Operation = (store) =>
	page(store, { path: 'articles', limit: 200, rows: ARTICLES }, articleOf);

function countTaken({ acknowledged: { taken } }: RunningStore, id: number): void {
	taken.set(id, (taken.get(id) ?? 0) + 1);
}

export const sell =
	({ hasKey = false } = {}): Operation =>
	async (store) => {
		const n = store.next();
		const body = { id: `sale-${n}`, itemId: idOf(n), quantity: 1 };
		const request = { method: 'POST', path: '/v1/sales', headers: hasKey ? keyed() : {}, body };
		await store.expect(request, { ...body, totalMinor: itemOf(body.itemId).priceMinor });
		store.acknowledged.sales++;
		countTaken(store, body.itemId);
	};

export async function take(store: RunningStore, id: number): Promise<void> {
	await store.expect({ method: 'POST', path: `/v1/take/${id}` }, { id });
	countTaken(store, id);
}

export const publish: Operation = async (store) => {
	const article = articleOf(ARTICLES + 1 + store.next());
	const bytes = Buffer.from(JSON.stringify(article));
	await store.expect({ method: 'POST', path: '/v1/articles', headers: keyed(), bytes }, article);
	store.acknowledged.articles++;
};

export const insert =
	(path: string, count: number): Operation =>
	async (store) => {
		const n = store.next();
		const saleOf = (row: number): Sale => ({
			id: `bulk-${n}-${row}`,
			itemId: row,
			quantity: 1,
			totalMinor: row,
		});
		await store.expect(
			{ method: 'POST', path: `/v1/${path}`, body: { sales: recordsOf(saleOf, count) } },
			{ count },
		);
		store.acknowledged.sales += count;
	};

export const upload: Operation = (store) => {
	const items = recordsOf(itemOf, UPLOADED_ITEMS - (store.next() % 10));
	return store.expect(
		{ method: 'POST', path: '/v1/uploads', body: { items } },
		{ count: items.length },
	);
};

/** Uses `fetch`, because the benchmarks' own client parses a response again for each packet. */
export const exportAll: Operation = async (store) => {
	const text = await (await fetch(`http://127.0.0.1:${store.port}/v1/export`)).text();
	assertSame(valuesIn(text), recordsOf(store.item, ITEMS), `${store.subject} exports wrongly`);
};

/** Returns the values of complete server-sent events. */
export function valuesIn(text: string): unknown[] {
	return [...text.matchAll(/^data: ?(.+)\n/gm)].map(([, json = '']) => JSON.parse(json));
}
