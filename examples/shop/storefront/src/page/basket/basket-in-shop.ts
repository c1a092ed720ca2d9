import { effect } from '@preact/signals';
import { customer } from '../account/session.ts';
import { loadProducts } from '../catalogue/load-products.ts';
import { baskets } from '../connection/clients.ts';
import { returns } from '../connection/presence.ts';
import { quantityOf, withQuantity } from './basket.ts';
import { basket, basketOf, changeBasket, takeGuestBasket } from './kept-basket.ts';

/** The quantity of a line whose change got no response. */
const UNKNOWN = -1;

/** Keeps the basket of a signed-in customer in the shop too, so that their other browsers have it. */
export function keepBasketInShop(): void {
	effect(() => {
		const owner = customer.value;
		if (owner === undefined) return undefined;
		takeGuestBasket(owner);
		const visit = new AbortController();
		const stop = synchronize(owner, visit.signal);
		return () => {
			stop();
			// A request that is sent later would have the token of the next customer.
			visit.abort();
			if (unsentSkus(owner).length === 0) forget(owner);
		};
	});
}

/** Sends each change, and fetches those of other browsers once. Returns a function that stops it. */
function synchronize(owner: string, signal: AbortSignal): () => void {
	let running = Promise.resolve();
	let hasFetched = false;
	const run = async (): Promise<void> => {
		await sendChanges(owner, signal);
		if (!hasFetched) await fetchChanges(owner, signal);
		hasFetched = true;
	};
	return effect(() => {
		void [basket.value, returns.value];
		// After a failure this browser still has the basket, and the next change tries again.
		running = running.then(run).catch(() => {});
	});
}

function unsentSkus(owner: string): readonly string[] {
	const [lines, inShop] = [basketOf(owner), known(owner)];
	const skus = new Set([...inShop.keys(), ...lines.map(({ product }) => product.sku)]);
	return [...skus].filter((sku) => quantityOf(lines, sku) !== inShop.get(sku));
}

async function sendChanges(owner: string, signal: AbortSignal): Promise<void> {
	for (const sku of unsentSkus(owner)) {
		signal.throwIfAborted();
		const quantity = quantityOf(basketOf(owner), sku);
		remember(owner, sku, UNKNOWN);
		await baskets.setQuantity({ sku, quantity }, { signal });
		remember(owner, sku, quantity);
	}
}

/** Takes the changes of other browsers, except for lines that the customer has since changed here. */
async function fetchChanges(owner: string, signal: AbortSignal): Promise<void> {
	const before = known(owner);
	const { lines } = await baskets.basket(undefined, { signal });
	const inShop = new Map(lines.map(({ sku, quantity }) => [sku, quantity]));
	const skus = [...new Set([...before.keys(), ...inShop.keys()])];
	const changed = skus.filter((sku) => before.get(sku) !== inShop.get(sku));
	for (const [sku, product] of await loadProducts(changed, signal)) {
		if (quantityOf(basketOf(owner), sku) !== (before.get(sku) ?? 0)) continue;
		const quantity = inShop.get(sku) ?? 0;
		remember(owner, sku, quantity);
		changeBasket((now) => withQuantity(now, product, quantity), owner);
	}
}

const keyOf = (owner: string): string => `basket in shop of ${owner}`;

/** The quantities that the shop is known to have, by sku. */
function known(owner: string): ReadonlyMap<string, number> {
	return new Map(JSON.parse(localStorage.getItem(keyOf(owner)) ?? '[]'));
}

function remember(owner: string, sku: string, quantity: number): void {
	const lines = [...new Map(known(owner)).set(sku, quantity)];
	localStorage.setItem(keyOf(owner), JSON.stringify(lines.filter(([, kept]) => kept !== 0)));
}

/** Removes a basket from this browser. In the other order, another tab could take that for a change, and send it. */
function forget(owner: string): void {
	localStorage.removeItem(keyOf(owner));
	changeBasket(() => [], owner);
}
