import assert from 'node:assert/strict';
import type { World } from '@flotilla/simulator';
import { type NewOrder, type Order, Orders, Payments, Products, Users } from '@shop/contracts';
import { PaymentsV1 } from '@shop/payments';
import { type Client, isFlotillaError, type Principal } from 'flotilla';
import { type Purchase, Records } from './testing-records.ts';
import { projectionsEqualReplay } from './testing-replay.ts';
import { neverWrong, rejectedForAReason, rightInTheEnd, SKUS } from './testing-rules.ts';

const CUSTOMERS = 6;
const ORDERS = 42;
const VISITORS = 3;
const AUDITS = 4;
/** How long customers arrive. They do not wait for the responses to others. */
const OPEN_MS = 30_000;

const DEADLINE_MS = 10_700;

/** How clients treat errors of the platform. */
interface Manner {
	/** Whether they sometimes give up at once, or use one key for two orders. */
	readonly isCareless: boolean;
	/** Retries until there is a response. */
	retry<T>(work: () => Promise<T>): Promise<T>;
	/** Calls once; `undefined` if there was no response. */
	once<T>(work: () => Promise<T>, failed: (effect: string) => void): Promise<T | undefined>;
	/** Reads a stream, without a time limit. */
	read(work: () => Promise<void>): Promise<void>;
}

interface Shop {
	readonly world: World;
	readonly manner: Manner;
	readonly records: Records;
}

/**
 * Simulates customers who order, watch and cancel, visitors who browse, and an operator who checks
 * the ledger.
 *
 * @param manner `patient` clients retry until they get a response; for `strict` ones every error is
 * a finding.
 */
export async function busyDay(world: World, manner: 'patient' | 'strict'): Promise<void> {
	const records = new Records(world);
	const shop = { world, records, manner: manner === 'patient' ? patient(world) : strict(world) };
	rejectedForAReason(world, records, neverWrong(world));
	rightInTheEnd(world, records);
	projectionsEqualReplay(world);
	await Promise.all([
		world.times(ORDERS, (number) => order(shop, number)),
		world.times(VISITORS, (number) => browse(shop, number)),
		world.times(AUDITS, (number) => audit(shop, number)),
	]);
	await world.times(CUSTOMERS, (number) => list(shop, customerOf(number)));
	records.check();
}

function customerOf(number: number): string {
	return `customer-${number % CUSTOMERS}`;
}

export function principalOf(subject: string, scope: string): Principal {
	return { subject, issuer: 'simulation', scopes: [scope] };
}

/** A customer places an order, follows it, and sometimes cancels it. */
async function order(shop: Shop, number: number): Promise<void> {
	const { world, manner, records } = shop;
	await world.sleep(world.random.next() * OPEN_MS);
	const customer = customerOf(number);
	const orders = world.client(Orders, { principal: principalOf(customer, 'user') });
	const purchase = await place(shop, orders, number);
	if (purchase === undefined) return;
	const { id } = purchase.order;
	if (manner.isCareless) await glance(shop, orders, purchase);
	const willWatch = world.random.next() < 0.3;
	const willCancel = world.random.next() < 0.3;
	await Promise.all([
		willWatch && watch(shop, orders, purchase, willCancel),
		willCancel && cancel(shop, orders, purchase),
	]);
	records.saw(purchase, await manner.retry(() => orders.get({ id })), 'read');
	if (world.random.next() < 0.2) await list(shop, customer);
	if (world.random.next() < 0.2) await spy(shop, id, customerOf(number + 1));
}

/** Places an order. Without a response, the order may or may not exist. */
async function place(
	{ world, manner, records }: Shop,
	orders: Client<typeof Orders>,
	number: number,
): Promise<Purchase | undefined> {
	const quantity = 1 + Math.floor(world.random.next() * 9);
	let wanted: NewOrder = { lines: [{ sku: pick(world, SKUS), quantity }] };
	const calledAt = world.nowMs();
	let placed: Order | undefined;
	if (world.random.next() < 0.8) {
		// Retries under the same key make one order. All customers use the same keys, which must not
		// collide.
		const idempotencyKey = `order ${Math.floor(number / CUSTOMERS)}`;
		const submit = (order: NewOrder): Promise<Order> =>
			manner.retry(() => orders.place(order, { idempotencyKey }));
		const other = { lines: [{ sku: pick(world, SKUS), quantity: quantity + 1 }] };
		if (!manner.isCareless || world.random.next() < 0.8) placed = await submit(wanted);
		else [wanted, placed] = await placeOne(submit, [wanted, other]);
	} else {
		placed = await manner.once(
			() => orders.place(wanted),
			(effect) => {
				if (effect !== 'none') records.unresolved++;
			},
		);
		world.sometimes('an order without a key is placed', placed !== undefined);
	}
	return placed && records.placed(customerOf(number), wanted, placed, calledAt);
}

/** Orders two things at once under one key: the first one is placed, and the other one is rejected. */
async function placeOne(
	submit: (order: NewOrder) => Promise<Order>,
	wanted: readonly NewOrder[],
): Promise<readonly [NewOrder, Order]> {
	const placed: (readonly [NewOrder, Order])[] = [];
	const place = async (order: NewOrder): Promise<void> => {
		try {
			placed.push([order, await submit(order)]);
		} catch (error) {
			if (!isFlotillaError(error, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED')) throw error;
		}
	};
	await Promise.all(wanted.map(place));
	const [first] = placed;
	assert.ok(first !== undefined && placed.length === 1, 'one key made two orders, or none');
	return first;
}

/** Reads the order a few times, and mostly aborts before the response. */
async function glance(
	{ world, manner, records }: Shop,
	orders: Client<typeof Orders>,
	purchase: Purchase,
): Promise<void> {
	for (let count = 0; count < 3; count++) {
		const timeoutMs = 1 + Math.floor(world.random.next() * 60);
		const look = (): Promise<Order> => orders.get({ id: purchase.order.id }, { timeoutMs });
		const seen = await manner.once(look, () => {});
		if (seen !== undefined) records.saw(purchase, seen, 'read');
		world.sometimes('a customer gives up', seen === undefined);
	}
}

async function cancel(
	{ world, manner, records }: Shop,
	orders: Client<typeof Orders>,
	purchase: Purchase,
): Promise<void> {
	await world.sleep(world.random.next() * 500);
	const cancelled = await manner.retry(() => orders.try.cancel({ id: purchase.order.id }));
	if (cancelled.ok) records.saw(purchase, cancelled.value, 'write');
	world.sometimes('an order is cancelled', cancelled.ok);
	world.sometimes('it is too late to cancel', !cancelled.ok);
}

/** Watches an order until it is final. */
async function watch(
	{ world, manner, records }: Shop,
	orders: Client<typeof Orders>,
	purchase: Purchase,
	willCancel: boolean,
): Promise<void> {
	const { id } = purchase.order;
	const watched = records.besides(purchase);
	await manner.read(async () => {
		let last: Order | undefined;
		for await (const order of orders.watch({ id })) {
			records.saw(watched, order, 'read');
			last = order;
			if (order.status === 'confirmed' && !willCancel) return;
		}
		const isOver = last?.status === 'rejected' || last?.status === 'cancelled';
		assert.ok(isOver, `the stream ended, but order ${id} was only ${last?.status}`);
		world.sometimes('an order is watched to its end');
	});
}

/** Reads all orders of a customer, page by page. */
async function list({ world, manner, records }: Shop, customer: string): Promise<void> {
	const orders = world.client(Orders, { principal: principalOf(customer, 'user') });
	await records.listed(customer, async () => {
		const ids: string[] = [];
		let cursor: string | undefined;
		do {
			const after = cursor === undefined ? {} : { cursor };
			const page = await manner.retry(() => orders.list({ limit: 3, ...after }));
			ids.push(...page.items.map(({ id }) => id));
			cursor = page.nextCursor;
		} while (cursor !== undefined);
		return ids;
	});
}

/** Checks that a customer cannot see the orders of others. */
async function spy({ world, manner }: Shop, id: string, other: string): Promise<void> {
	const orders = world.client(Orders, { principal: principalOf(other, 'user') });
	const found = await manner.retry(() => orders.try.get({ id }));
	assert.ok(!found.ok, `${other} was shown order ${id} of somebody else`);
	const cancelled = await manner.retry(() => orders.try.cancel({ id }));
	assert.ok(!cancelled.ok, `${other} cancelled order ${id} of somebody else`);
}

/** Browses the catalogue and registers. */
async function browse({ world, manner }: Shop, number: number): Promise<void> {
	await world.sleep(world.random.next() * OPEN_MS);
	const products = world.client(Products);
	const { categories } = await manner.retry(() => products.categories());
	const { name: category, products: count } = pick(world, categories);
	const skus = new Set<string>();
	let cursor: string | undefined;
	do {
		const after = cursor === undefined ? {} : { cursor };
		const page = await manner.retry(() => products.search({ category, limit: 7, ...after }));
		for (const { sku } of page.items) skus.add(sku);
		cursor = page.nextCursor;
	} while (cursor !== undefined);
	assert.equal(skus.size, count, `the pages of '${category}' do not have its products`);
	const sku = pick(world, [...skus]);
	assert.equal((await manner.retry(() => products.get({ sku }))).sku, sku);

	const users = world.client(Users);
	const account = { email: `visitor-${number}@example.com`, password: 'a long password' };
	const idempotencyKey = account.email;
	await manner.retry(() => users.prepareKeys());
	await manner.retry(() => users.register({ ...account, name: 'Ada' }, { idempotencyKey }));
	const begun = await manner.retry(() => users.signIn(account));
	const calledAt = world.nowMs();
	const { token = begun.token, refreshToken } = await manner.retry(() => users.renew(begun));
	const isLate = world.nowMs() - calledAt > 25_000;
	assert.ok(isLate || refreshToken !== undefined, 'a lost response ended a session');
	const { keys } = await manner.retry(() => users.keys());
	const [header = ''] = token.split('.');
	const { kid } = JSON.parse(Buffer.from(header, 'base64url').toString());
	assert.ok(
		keys.some((key) => key.kid === kid),
		'a token was signed by a key that nobody knows',
	);
	await manner.retry(() => users.signOut({ refreshToken }));
	const ended = await manner.retry(() => users.renew({ refreshToken }));
	assert.deepEqual(ended, {}, 'a session continued after its end');
}

/** Checks the ledger and the stock, and adds some pieces. */
async function audit({ world, manner, records }: Shop, number: number): Promise<void> {
	await world.sleep(world.random.next() * OPEN_MS);
	const principal = principalOf('clerk', 'operator');
	const payments = world.client(Payments, { principal });
	await manner.retry(() => payments.limit());
	const orders = world.client(Orders, { principal });
	await manner.retry(() => Promise.all([orders.popular(), orders.revenue()]));
	// Every other clerk has an old client.
	const old = world.client(PaymentsV1, { principal });
	const read = async (): Promise<readonly (readonly [string, number])[]> => {
		if (number % 2 === 0) {
			const { accounts } = await old.ledger();
			return accounts.map(({ name, balanceMinor }) => [name, balanceMinor]);
		}
		const { accounts } = await payments.ledger();
		return accounts.map(({ name, balance }) => [name, balance.amountMinor]);
	};
	await records.ledger.run(`clerk ${number}`, null, () => manner.retry(read), Object.fromEntries);
	const products = world.client(Products, { principal });
	const sku = pick(world, SKUS);
	const { onHand, version } = await manner.retry(() => products.stock({ sku }));
	const idempotencyKey = `${sku} after version ${version}`;
	const correction = { sku, onHand: onHand + 1, version };
	await manner.retry(() => products.try.adjustStock(correction, { idempotencyKey }));
}

function patient(world: World): Manner {
	return {
		isCareless: true,
		retry: (work) => world.retry(() => inTime(world, work)),
		once: (work, failed) =>
			inTime(world, work).catch((error: unknown) => {
				if (!isFlotillaError(error)) throw error;
				failed(error.effect);
				return undefined;
			}),
		read: (work) => world.retry(work),
	};
}

function strict(world: World): Manner {
	const retry = <T>(work: () => Promise<T>): Promise<T> => inTime(world, work);
	const read = async (work: () => Promise<void>): Promise<void> => {
		try {
			await work();
		} catch (error) {
			// The platform does not retry a broken stream. Its reader opens it again.
			const isBroken =
				isFlotillaError(error, 'FLOTILLA_CONNECTION_LOST') ||
				isFlotillaError(error, 'FLOTILLA_DATABASE_UNAVAILABLE');
			if (!isBroken) throw error;
			await read(work);
		}
	};
	return { isCareless: false, retry, once: retry, read };
}

/**
 * Checks that a call ends within 10 seconds, the deadline of the operations. Allows for slow
 * clocks.
 */
async function inTime<T>(world: World, work: () => Promise<T>): Promise<T> {
	const startedMs = world.nowMs();
	try {
		return await work();
	} finally {
		const waitedMs = world.nowMs() - startedMs;
		assert.ok(waitedMs < DEADLINE_MS, 'a caller waited beyond the deadline');
	}
}

function pick<T>(world: World, items: readonly T[]): T {
	return items[Math.floor(world.random.next() * items.length)] as T;
}
