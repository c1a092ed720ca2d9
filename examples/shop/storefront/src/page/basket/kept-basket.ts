import { computed, type ReadonlySignal, signal } from '@preact/signals';
import type { Product } from '@shop/contracts';
import { customer } from '../account/session.ts';
import { type Basket, parseBasket, quantityOf, withQuantity } from './basket.ts';

const GUEST_KEY = 'basket';

/** Each customer has their own entry in the storage, so that no basket passes to the next one. */
const keyOf = (owner: string | undefined): string =>
	owner === undefined ? GUEST_KEY : `basket of ${owner}`;

/** Counts the changes of the storage, which is no signal. */
const changes = signal(0);

/** The basket of the customer, or of the guest. This browser keeps it, and all tabs share it. */
export const basket: ReadonlySignal<Basket> = computed(() => {
	void changes.value;
	return basketOf(customer.value);
});

/** The last added product, for screen readers. */
export const announcement = signal('');

addEventListener('storage', ({ key }) => {
	if (key === keyOf(customer.peek())) changes.value++;
});

export function basketOf(owner: string | undefined): Basket {
	return parseBasket(localStorage.getItem(keyOf(owner)));
}

/** @param owner Code that has waited for a response names the customer, who may have left since. */
export function changeBasket(change: (basket: Basket) => Basket, owner = customer.peek()): void {
	const changed = change(basketOf(owner));
	if (changed.length === 0) localStorage.removeItem(keyOf(owner));
	else localStorage.setItem(keyOf(owner), JSON.stringify(changed));
	changes.value = changes.peek() + 1;
}

/** Gives a customer the products that they chose before they signed in. */
export function takeGuestBasket(owner: string): void {
	for (const { product, quantity } of basketOf(undefined)) {
		changeBasket((own) => withQuantity(own, product, quantity), owner);
	}
	localStorage.removeItem(GUEST_KEY);
}

export function addToBasket(product: Product): void {
	const wanted = quantityOf(basket.peek(), product.sku) + 1;
	changeBasket((before) => withQuantity(before, product, wanted));
	announcement.value = `${product.name}: ${wanted} in your basket.`;
}
