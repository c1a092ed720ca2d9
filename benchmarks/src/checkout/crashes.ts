import assert from 'node:assert/strict';
import { randomInt } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { Observation } from '../harness/subject.ts';
import { CUSTOMERS, type Customers, type Order } from './customers.ts';
import { type Books, type Losses, lossesIn } from './losses.ts';
import type { RunningShop } from './running-shop.ts';

/** The services that store data for an order, in the order in which they are killed. */
const KILLED = ['orders', 'products', 'payments'] as const;
/** The number of confirmed orders after a restart, before the next service is killed. */
const ORDERS_BETWEEN_MAX = 100;
/** How long a customer waits for the decision before the next order. */
const WAIT_SECONDS = 2;
const RETRY_MS = 100;
const GIVE_UP_MS = 120_000;
const LOOK_MS = 200;
/** How long the databases must stay unchanged, in addition to the shop's maximum backoff. */
const STILL_MS = 5_000;

export interface CrashOptions {
	/** How often each service is killed. */
	readonly trials: number;
	readonly resumesAfterMs: number;
}

/**
 * Kills services of a shop while customers order, and counts the inconsistencies that remain. Each
 * service has its own process.
 */
export async function observeCrashes(
	shop: RunningShop,
	customers: Customers,
	{ trials, resumesAfterMs }: CrashOptions,
): Promise<Observation> {
	const before = (await booksOf(shop)).orders.length;
	const rush = new Rush(shop, customers, await customers.paidOrders(), trials * KILLED.length);
	await Promise.all(Array.from({ length: CUSTOMERS }, () => rush.customer()));
	const { kills, orders, lostResponses } = rush;
	const losses = await lossesWhenStill(shop, before + orders, resumesAfterMs + STILL_MS);
	return {
		kills,
		orders,
		'pending forever': losses.pendingOrders,
		'pieces reserved for nothing': losses.strandedPieces,
		'charged, not confirmed': losses.strandedCharges,
		'confirmed, not charged': losses.unpaidOrders,
		'responses lost': lostResponses,
	};
}

/** Customers that order while services are killed. */
class Rush {
	kills = 0;
	orders = 0;
	/** The number of placed orders whose customer got an error or no response. */
	lostResponses = 0;
	readonly #shop: RunningShop;
	readonly #customers: Customers;
	readonly #first: number;
	readonly #killsWanted: number;
	#ordersUntilKill = randomInt(1, ORDERS_BETWEEN_MAX);
	#isOver = false;

	constructor(shop: RunningShop, customers: Customers, first: number, kills: number) {
		this.#shop = shop;
		this.#customers = customers;
		this.#first = first;
		this.#killsWanted = kills;
	}

	/** Places one order after another, until the shop works again after the last kill. */
	async customer(): Promise<void> {
		while (!this.#isOver) {
			const { kills } = this;
			const { status } = await this.#order(this.#first + this.orders++);
			// An order from before the last kill does not show that the service is back.
			if (status !== 'confirmed' || kills !== this.kills) continue;
			if (--this.#ordersUntilKill > 0) continue;
			if (this.kills === this.#killsWanted) this.#isOver = true;
			else if (this.#ordersUntilKill === 0) await this.#kill();
		}
	}

	async #kill(): Promise<void> {
		await this.#shop.restart(KILLED[this.kills % KILLED.length] ?? '');
		this.kills++;
		this.#ordersUntilKill = randomInt(1, ORDERS_BETWEEN_MAX);
	}

	/** Retries under the same idempotency key until the response is an order. */
	async #order(n: number): Promise<Order> {
		const endMs = performance.now() + GIVE_UP_MS;
		let failedAtMs = 0;
		for (;;) {
			const response = await this.#customers.order(n, WAIT_SECONDS).catch(() => undefined);
			if (response?.status === 201) {
				const order = JSON.parse(response.body) as Order;
				if (Date.parse(order.createdAt) < failedAtMs) this.lostResponses++;
				return order;
			}
			failedAtMs = Date.now();
			if (performance.now() > endMs) {
				throw new Error(`orders are not taken any more: ${response?.status} ${response?.body}`);
			}
			await sleep(RETRY_MS);
		}
	}
}

/**
 * Reads the databases until they agree, or until the differences have stayed the same for this
 * long.
 */
async function lossesWhenStill(
	shop: RunningShop,
	orders: number,
	stillMs: number,
): Promise<Losses> {
	let losses: Losses | undefined;
	let sinceMs = performance.now();
	for (;;) {
		const books = await booksOf(shop);
		assert.equal(books.orders.length, orders, 'every order is there once');
		const now = lossesIn(books);
		if (Object.values(now).every((count) => count === 0)) return now;
		if (!isDeepStrictEqual(now, losses)) sinceMs = performance.now();
		if (performance.now() - sinceMs > stillMs) return now;
		losses = now;
		await sleep(LOOK_MS);
	}
}

async function booksOf(shop: RunningShop): Promise<Books> {
	// Reads the orders first: once all are decided, their reservations and charges exist.
	const orders = await shop.rows('orders', shop.ordersSql);
	const pieces = 'select order_id, cast(quantity as integer) as quantity from reservations';
	const captured = "select order_id from payments where state = 'captured'";
	return {
		orders: orders as Books['orders'],
		reservations: (await shop.rows('products', pieces)) as Books['reservations'],
		captures: (await shop.rows('payments', captured)) as Books['captures'],
	};
}
