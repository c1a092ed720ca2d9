import assert from 'node:assert/strict';
import type { HttpClient, HttpRequest } from '../load/http-client.ts';
import type { HttpResponse } from '../load/http-connection.ts';
import { basketOf, goods, scarce } from './basket.ts';
import type { RunningShop } from './running-shop.ts';

export const CUSTOMERS = 16;
const PIECES = 1_000_000_000;
/** Long enough for a decision on a busy machine. */
const PATIENCE_SECONDS = 20;
/** An order above the payment limit. */
const TOO_DEAR = { sku: 'COF-011', quantity: 1 };

/** Returns the number of accounts for a plan with so many trials: a smoke run has one trial. */
export function accountsFor(trials: number): number {
	return trials > 1 ? CUSTOMERS : 2;
}

export interface Order {
	readonly id: string;
	readonly status: string;
	readonly reason?: string;
	readonly lines: readonly unknown[];
	readonly total: { readonly amountMinor: number };
	readonly createdAt: string;
}

/** Whether this is the response to order `n` after its confirmation. */
export function isConfirmed(n: number, response: HttpResponse): boolean {
	if (response.status !== 201) return false;
	const { status, lines, total } = JSON.parse(response.body) as Order;
	return (
		status === 'confirmed' && lines.length === 2 && total.amountMinor === basketOf(n).totalMinor
	);
}

/** The customers, and an operator who reads the ledger. */
export class Customers {
	readonly #client: HttpClient;
	readonly #tokens: readonly string[];
	readonly #operator: { readonly authorization: string };
	/** The number of orders in the ledger, and their total. */
	#paid = 0;
	#paidMinor = 0;

	private constructor(shop: RunningShop, tokens: readonly string[]) {
		this.#client = shop.client;
		this.#tokens = tokens;
		this.#operator = { authorization: `Bearer ${shop.operatorToken}` };
	}

	/**
	 * Registers and signs in the customers, and fills the stock.
	 *
	 * @param accounts Customers share them if there are fewer. Each costs two password hashes.
	 */
	static async of(shop: RunningShop, accounts: number = CUSTOMERS): Promise<Customers> {
		const tokens: string[] = [];
		// One at a time, because hashing all passwords at once exceeds the deadline on a busy machine.
		for (let index = 0; index < accounts; index++) {
			const credentials = { email: `customer-${index}@example.com`, password: 'analytical engine' };
			const user = { ...credentials, name: `Customer ${index}` };
			await shop.client.json({ method: 'POST', path: '/v1/users', body: user }, 201);
			const path = '/v1/sessions';
			const session = await shop.client.json({ method: 'POST', path, body: credentials }, 201);
			tokens.push((session as { token: string }).token);
		}
		const customers = new Customers(shop, tokens);
		await customers.#fillShelves();
		return customers;
	}

	/** Places an order and waits until it is decided, for at most this long. */
	order(
		n: number,
		waitSeconds: number = PATIENCE_SECONDS,
		client: HttpClient = this.#client,
	): Promise<HttpResponse> {
		return client.ask(this.#request(n, basketOf(n).lines, `order-${n}`, waitSeconds));
	}

	/**
	 * Returns the number of paid orders. The total of every order is known, so the balance must equal
	 * the sum of the first orders; otherwise an order was paid twice or not at all.
	 */
	async paidOrders(): Promise<number> {
		const cashMinor = await this.#cashMinor();
		while (this.#paidMinor < cashMinor) this.#paidMinor += basketOf(this.#paid++).totalMinor;
		if (this.#paidMinor === cashMinor) return this.#paid;
		throw new Error(`the ledger has ${cashMinor}, which no number of orders sums up to`);
	}

	/** Checks the rules of the shop, and that stock, orders and ledger agree. */
	async prove(): Promise<void> {
		const orders = await this.paidOrders();
		let pieces = 0;
		for (let n = 0; n < orders; n++) pieces += basketOf(n).pieces;
		assert.equal(await this.#reservedPieces(), pieces, 'every piece of every order is reserved');

		const again = this.#orderOf(await this.order(0), 201);
		assert.equal(again.status, 'confirmed');
		assert.equal(await this.paidOrders(), orders, 'a repeated key is not paid twice');
		const other = await this.#place(0, [TOO_DEAR], 'order-0');
		assert.equal(other.status, 422, 'another order under a used key is rejected');

		const dear = this.#orderOf(await this.#place(0, [TOO_DEAR], 'dear'), 201);
		assert.deepEqual([dear.status, dear.reason], ['rejected', 'declined']);
		const lacking = this.#orderOf(await this.#place(0, [scarce], 'lacking'), 201);
		assert.deepEqual([lacking.status, lacking.reason], ['rejected', 'outOfStock']);

		const anonymous = { method: 'POST', path: '/v1/orders', body: { lines: basketOf(0).lines } };
		assert.equal((await this.#client.ask(anonymous)).status, 401, 'nobody orders without a token');
		const none = await this.#place(0, [{ sku: 'COF-001', quantity: 0 }], 'none');
		assert.ok(none.status >= 400 && none.status < 500, 'an empty order is rejected');

		const cashMinor = await this.#cashMinor();
		const extra = this.#orderOf(await this.#place(0, basketOf(0).lines, 'to be cancelled'), 201);
		const headers = { authorization: `Bearer ${this.#tokens[0]}` };
		const path = `/v1/orders/${extra.id}/cancel`;
		const cancelled = this.#orderOf(await this.#client.ask({ method: 'POST', path, headers }), 200);
		assert.equal(cancelled.status, 'cancelled');
		await eventually(async () => {
			assert.equal(await this.#cashMinor(), cashMinor, 'what is cancelled is paid back');
			assert.equal(await this.#reservedPieces(), pieces, 'what is compensated is released');
		});
	}

	#place(n: number, lines: object, idempotencyKey: string): Promise<HttpResponse> {
		return this.#client.ask(this.#request(n, lines, idempotencyKey, PATIENCE_SECONDS));
	}

	#request(n: number, lines: object, idempotencyKey: string, waitSeconds: number): HttpRequest {
		return {
			method: 'POST',
			path: '/v1/orders',
			headers: {
				authorization: `Bearer ${this.#tokens[n % this.#tokens.length]}`,
				'idempotency-key': idempotencyKey,
				prefer: `wait=${waitSeconds}`,
			},
			body: { lines },
		};
	}

	#orderOf({ status, body }: HttpResponse, wanted: number): Order {
		assert.equal(status, wanted, body);
		return JSON.parse(body) as Order;
	}

	async #cashMinor(): Promise<number> {
		const ledger = await this.#client.json(
			{ method: 'GET', path: '/v1/ledger', headers: this.#operator },
			200,
		);
		const { accounts } = ledger as { accounts: { name: string; balanceMinor: number }[] };
		const sum = accounts.reduce((total, { balanceMinor }) => total + balanceMinor, 0);
		assert.equal(sum, 0, 'the ledger sums to zero');
		return accounts.find(({ name }) => name === 'cash')?.balanceMinor ?? Number.NaN;
	}

	async #reservedPieces(): Promise<number> {
		let pieces = 0;
		for (const { sku } of goods) pieces += (await this.#stock(sku)).reserved;
		return pieces;
	}

	async #stock(sku: string): Promise<{ reserved: number; version: number }> {
		const path = `/v1/products/${sku}/stock`;
		const stock = await this.#client.json({ method: 'GET', path, headers: this.#operator }, 200);
		return stock as { reserved: number; version: number };
	}

	async #fillShelves(): Promise<void> {
		for (const { sku } of goods) {
			const { version } = await this.#stock(sku);
			const headers = { ...this.#operator, 'if-match': `"${version}"` };
			const path = `/v1/products/${sku}/stock`;
			await this.#client.json({ method: 'PUT', path, headers, body: { onHand: PIECES } }, 200);
		}
	}
}

/** Retries `check` until it no longer throws, for at most 10 s, because events take a moment. */
async function eventually(check: () => Promise<void>): Promise<void> {
	const endMs = performance.now() + 10_000;
	for (;;) {
		try {
			return await check();
		} catch (error) {
			if (performance.now() > endMs) throw error;
			await new Promise((resolve) => setTimeout(resolve, 10));
		}
	}
}
