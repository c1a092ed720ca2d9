import { computed, effect } from '@preact/signals';
import { session } from '../account/session.ts';
import { loadProducts } from '../catalogue/load-products.ts';
import { baskets } from '../connection/clients.ts';
import { returns } from '../connection/presence.ts';
import { quantityOf, withQuantity } from './basket.ts';
import { basket, changeBasket } from './kept-basket.ts';

/** The quantities that the shop is known to have, by sku. */
const KEY = 'basket-in-shop';
const UNKNOWN = -1;

/** Keeps the basket of a signed-in customer in the shop too, so that their other browsers have it. */
export function keepBasketInShop(): void {
	const customer = computed(() => session.value?.email);
	let running = Promise.resolve();
	let fetchedFor: string | undefined;
	const synchronize = async (): Promise<void> => {
		const email = customer.peek();
		if (email === undefined) localStorage.removeItem(KEY);
		else {
			await sendChanges();
			if (fetchedFor !== email) await fetchChanges();
		}
		fetchedFor = email;
	};
	effect(() => {
		void [customer.value, basket.value, returns.value];
		// After a failure this browser still has the basket, and the next change tries again.
		running = running.then(synchronize).catch(() => {});
	});
}

async function sendChanges(): Promise<void> {
	const skus = basket.peek().map(({ product }) => product.sku);
	for (const sku of new Set([...known().keys(), ...skus])) {
		const quantity = quantityOf(basket.peek(), sku);
		if (quantity === known().get(sku)) continue;
		remember(sku, UNKNOWN);
		await baskets.setQuantity({ sku, quantity });
		remember(sku, quantity);
	}
}

/** Takes the changes of other browsers, except for lines that the customer has since changed here. */
async function fetchChanges(): Promise<void> {
	const before = known();
	const inShop = new Map(
		(await baskets.basket()).lines.map(({ sku, quantity }) => [sku, quantity]),
	);
	const skus = [...new Set([...before.keys(), ...inShop.keys()])];
	const changed = skus.filter((sku) => before.get(sku) !== inShop.get(sku));
	for (const [sku, product] of await loadProducts(changed, AbortSignal.timeout(10_000))) {
		if (quantityOf(basket.peek(), sku) !== (before.get(sku) ?? 0)) continue;
		const quantity = inShop.get(sku) ?? 0;
		remember(sku, quantity);
		changeBasket((now) => withQuantity(now, product, quantity));
	}
}

function known(): ReadonlyMap<string, number> {
	return new Map(JSON.parse(localStorage.getItem(KEY) ?? '[]'));
}

function remember(sku: string, quantity: number): void {
	const lines = [...new Map(known()).set(sku, quantity)];
	localStorage.setItem(KEY, JSON.stringify(lines.filter(([, kept]) => kept !== 0)));
}
