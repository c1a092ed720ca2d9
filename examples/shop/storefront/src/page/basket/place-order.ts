import { customer } from '../account/session.ts';
import { orders } from '../connection/clients.ts';
import { type Failure, failureOf } from '../connection/failure.ts';
import { go } from '../layout/navigation.ts';
import { without } from './basket.ts';
import { Checkout } from './checkout.ts';
import { basket, changeBasket } from './kept-basket.ts';

export const checkout = new Checkout({
	// Does not wait for the outcome: the page of the order shows it live.
	place: (order, idempotencyKey) => orders.place(order, { idempotencyKey, awaitOutcomeMs: 0 }),
	storage: localStorage,
	nowMs: Date.now,
	newKey,
});

/** Makes a random key. `crypto.randomUUID` is missing on pages served over plain HTTP. */
export function newKey(): string {
	return crypto.getRandomValues(new Uint32Array(4)).join('-');
}

/** Places the basket as an order, or sends an open attempt again. Then shows the order. */
export async function placeOrder(): Promise<Failure | undefined> {
	const lines = basket.peek().map(({ product, quantity }) => ({ sku: product.sku, quantity }));
	const owner = customer.peek() ?? '';
	try {
		const order = await checkout.place(lines, owner);
		changeBasket((now) => without(now, order.lines), owner);
		go(`/orders/${order.id}`, { replace: true });
		return undefined;
	} catch (error) {
		return failureOf(error);
	}
}
