import assert from 'node:assert/strict';
import type { JsonValue } from '@bufbuild/protobuf';
import type { ServiceError } from '@grpc/grpc-js';
import { GiftCards, type Order, Orders, Products, Users, Visits, Wallets } from '@shop/contracts';
import { type Contract, type HttpClient, httpClient } from 'flotilla/client';
import { type OrderPlan, planOrder, scarceStock, skus } from '../faults/crash/order-plan.ts';
import { SeededRandom } from '../faults/crash/seeded-random.ts';
import { detailsOf, errorInfoOf } from '../features/gateway/testing-grpc.ts';
import type { Calls } from './calls.ts';
import type { Gateway } from './fleet.ts';

const CUSTOMERS = 8;
/** Half of the life of a token. */
const SESSION_MS = 300_000;
/** Longer than the deadline of the platform, whose error says more. */
const RESPONSE_TIMEOUT_MS = 30_000;
/** An order that stays pending for longer is stuck. */
const SETTLED_MS = 80_000;
const CARD_MINOR = 500;
const viewedSku = 'COF-001';

/** A customer, and all that the shop has acknowledged to her. */
export interface Customer {
	readonly email: string;
	readonly orders: Map<string, Acknowledged>;
	token: string;
	signedInMs: number;
	redeemedMinor: number;
}

export interface Acknowledged {
	readonly plan: OrderPlan;
	/** The last status that a response had. */
	status: Order['status'];
}

type Placed = Pick<Order, 'id' | 'status'>;

/** The load: visits of customers over REST, server-sent events, GraphQL and gRPC. */
export class Customers {
	readonly all: Customer[] = [];
	readonly operator: { readonly token: string };
	/** The acknowledged views of `viewedSku`. */
	views = 0;
	readonly #calls: Calls;
	readonly #random: SeededRandom;
	#planned = 0;

	constructor(calls: Calls, operatorToken: string, seed: number) {
		this.#calls = calls;
		this.operator = { token: operatorToken };
		this.#random = new SeededRandom(seed);
	}

	/** Fills the shelves, and registers the customers. */
	async prepare(): Promise<void> {
		for (const sku of skus) {
			const { version } = await this.rest('operate', Products, this.operator, (products) =>
				products.stock({ sku }),
			);
			const stock = { sku, version, onHand: scarceStock[sku] ?? 10_000_000 };
			await this.rest('operate', Products, this.operator, (products, once) =>
				products.adjustStock(stock, once),
			);
		}
		while (this.all.length < CUSTOMERS) {
			const email = `customer-${this.all.length}@example.com`;
			const customer = { email, orders: new Map(), token: '', signedInMs: 0, redeemedMinor: 0 };
			await this.rest('sign in', Users, undefined, (users, once) =>
				users.register({ email, password: email, name: 'Customer' }, once),
			);
			await this.signIn(customer);
			this.all.push(customer);
		}
	}

	async signIn(customer: Customer): Promise<void> {
		const { email } = customer;
		customer.signedInMs = performance.now();
		const session = await this.rest('sign in', Users, undefined, (users) =>
			users.signIn({ email, password: email }),
		);
		customer.token = session.token;
	}

	/** One visit of a customer: three in ten order, the others look around or redeem a gift card. */
	async visit(): Promise<void> {
		const random = this.#random;
		const customer = random.pick(this.all);
		const sku = random.pick(skus);
		const order = () => this.order(customer, planOrder(this.#planned++, random));
		const visit = random.pick<() => Promise<unknown>>([
			order,
			order,
			order,
			() => this.rest('browse', Products, undefined, (one) => one.search({ query: 'tea' })),
			() => this.rest('browse', Products, undefined, (one) => one.get({ sku })),
			() => this.#grpc('browse', 'products.v1.Products/Get', customer, { sku }),
			() => this.#list(customer),
			() => this.rest('basket', Visits, customer, (one) => one.setQuantity({ sku, quantity: 1 })),
			() => this.view(),
			() => this.#redeem(customer),
		]);
		if (performance.now() - customer.signedInMs > SESSION_MS) await this.signIn(customer);
		await visit();
	}

	/** @returns The id of the order. */
	async order(customer: Customer, plan: OrderPlan, isWatched = this.#random.next() < 0.3) {
		const { id, status } = await this.#place(customer, plan);
		assert.ok(!customer.orders.has(id), `two orders have the id ${id}`);
		const order: Acknowledged = { plan, status };
		customer.orders.set(id, order);
		if (isWatched) learn(order, await this.#watch(customer, id));
		if (!plan.cancel) return id;
		const result = await this.rest('cancel', Orders, customer, (orders, once) =>
			orders.try.cancel({ id }, once),
		);
		if (result.ok) order.status = result.value.status;
		else {
			assert.equal(result.error.code, 'notCancellable', `the cancellation of ${id}`);
			learn(order, { id, status: 'rejected' });
		}
		return id;
	}

	async view(): Promise<number> {
		const { views } = await this.rest('view', Visits, undefined, (visits) =>
			visits.countView({ sku: viewedSku }),
		);
		this.views++;
		return views;
	}

	/** Calls with the client of the platform, whose own retries are off. */
	rest<C extends Contract, T>(
		kind: string,
		contract: C,
		caller: { readonly token: string } | undefined,
		call: (client: HttpClient<C>, once: { readonly idempotencyKey: string }) => Promise<T>,
	): Promise<T> {
		return this.#calls.send(`REST ${kind}`, (gateway, idempotencyKey) =>
			call(clientOf(contract, gateway, caller), { idempotencyKey }),
		);
	}

	async #place(customer: Customer, plan: OrderPlan): Promise<Placed> {
		const lines = plan.lines.map((line) => ({ ...line }));
		const idempotencyKey = plan.key;
		const overRest = () =>
			this.rest('order', Orders, customer, (orders) =>
				orders.place({ lines }, { idempotencyKey, awaitOutcomeMs: plan.waitSeconds * 1_000 }),
			);
		const place = this.#random.pick<() => Promise<Placed>>([
			overRest,
			() => this.#grpc('order', 'orders.v1.Orders/Place', customer, { lines }, idempotencyKey),
			() => {
				const written = JSON.stringify(lines).replaceAll(/"(\w+)":/g, '$1:');
				const query = `mutation { result: ordersPlace(lines: ${written}) { id status } }`;
				return this.#graphql('order', customer, query, idempotencyKey);
			},
		]);
		const first = await place();
		if (plan.again) assert.equal((await place()).id, first.id, 'a repeated key gets its order');
		return first;
	}

	#watch(customer: Customer, id: string): Promise<Placed> {
		return this.#calls.send('SSE until settled', async (gateway, _, hasBegun) => {
			const orders = clientOf(Orders, gateway, customer);
			for await (const order of orders.watch({ id }, { timeoutMs: SETTLED_MS })) {
				if (order.status !== 'pending') return order;
				hasBegun();
			}
			throw new Error(`the stream of ${id} ended while the order was pending`);
		});
	}

	#list(customer: Customer): Promise<unknown> {
		const query = '{ result: ordersList(limit: 3) { items { id lines { product { name } } } } }';
		return this.#graphql('list orders', customer, query, 'unused');
	}

	async #redeem(customer: Customer): Promise<void> {
		const card = await this.rest('operate', GiftCards, this.operator, (cards, once) =>
			cards.issue({ amountMinor: CARD_MINOR }, once),
		);
		const result = await this.rest('redeem', Wallets, customer, (wallets, once) =>
			wallets.try.redeem(card, once),
		);
		if (result.ok) customer.redeemedMinor += CARD_MINOR;
		else assert.equal(result.error.code, 'walletFull', 'a new gift card is valid');
	}

	#graphql<T>(kind: string, customer: Customer, query: string, key: string): Promise<T> {
		return this.#calls.send(`GraphQL ${kind}`, async ({ url }) => {
			const response = await fetch(`${url}/graphql`, {
				method: 'POST',
				headers: { ...headersOf(customer, key), 'content-type': 'application/json' },
				body: JSON.stringify({ query }),
				signal: AbortSignal.timeout(RESPONSE_TIMEOUT_MS),
			});
			const body = (await response.json()) as { data: { result: T }; errors?: unknown };
			if (!response.ok || body.errors) throw new Error(JSON.stringify(body.errors ?? body));
			return body.data.result;
		});
	}

	#grpc<T>(kind: string, method: string, customer: Customer, input: JsonValue, key?: string) {
		return this.#calls.send(`gRPC ${kind}`, ({ grpc }) =>
			grpc
				.call(method, input, headersOf(customer, key), {
					deadline: Date.now() + RESPONSE_TIMEOUT_MS,
				})
				.then(
					(result) => result as T,
					(error: ServiceError) => {
						const info = detailsOf(error).get('google.rpc.ErrorInfo');
						throw Object.assign(error, info && errorInfoOf(info));
					},
				),
		);
	}
}

/** Records a status. Only a cancellation changes an order that is settled. */
export function learn(order: Acknowledged, { id, status }: Placed): void {
	assert.ok(['pending', status].includes(order.status), `${id} was ${order.status}, is ${status}`);
	order.status = status;
}

function clientOf<C extends Contract>(contract: C, gateway: Gateway, caller?: { token: string }) {
	return httpClient(contract, { baseUrl: gateway.url, token: () => caller?.token, attemptsMax: 1 });
}

function headersOf({ token }: Customer, key: string | undefined): Record<string, string> {
	return { authorization: `Bearer ${token}`, ...(key && { 'idempotency-key': key }) };
}
