import assert from 'node:assert/strict';
import { Console } from '@flotilla/console/contract';
import { type Order, Orders, Payments, Products, Wallets } from '@shop/contracts';
import { httpClient } from 'flotilla/client';
import { scarceStock, skus } from '../faults/crash/order-plan.ts';
import { type Customer, type Customers, learn } from './customers.ts';
import type { Fleet } from './fleet.ts';
import { allServices } from './topology.ts';

const DECLINED_ABOVE_MINOR = 100_000;

interface Shop {
	readonly fleet: Fleet;
	readonly customers: Customers;
	readonly mails: ReadonlySet<unknown>;
	/** All orders, as the shop lists them now. */
	readonly orders: readonly Order[];
}

/** The statements that must become true after the load has ended. */
export const checks: Readonly<Record<string, (shop: Shop) => Promise<void>>> = {
	'the shop has the acknowledged orders and no others, each settled as it was reported': async ({
		customers,
		orders,
	}) => {
		const acknowledged = new Map(customers.all.flatMap((customer) => [...customer.orders]));
		const listed = new Set(orders.map(({ id }) => id));
		assert.deepEqual([...new Set(acknowledged.keys()).difference(listed)], [], 'orders are lost');
		assert.equal(orders.length, acknowledged.size, 'orders are doubled');
		for (const order of orders) {
			const reported = acknowledged.get(order.id);
			assert.ok(reported && order.status !== 'pending', `${order.id} is pending`);
			if (reported.status !== 'cancelled') assert.ok(isJustified(order), JSON.stringify(order));
			learn(reported, order);
		}
	},

	'the ledger has the money of the confirmed orders': async ({ customers, orders }) => {
		const { cash = 0, credit = 0, sales = 0 } = await ledgerOf(customers);
		const soldMinor = sum(confirmed(orders).map(({ total }) => total.amountMinor));
		assert.deepEqual([cash + credit, 0 - sales], [soldMinor, soldMinor]);
	},

	'each redeemed gift card is in a wallet, or has paid an order': async ({ customers }) => {
		const { credit = 0 } = await ledgerOf(customers);
		const wallets = await Promise.all(
			customers.all.map((one) => customers.rest('check', Wallets, one, (wallet) => wallet.get())),
		);
		assert.equal(
			credit + sum(wallets.map(({ balance }) => balance.amountMinor)),
			sum(customers.all.map(({ redeemedMinor }) => redeemedMinor)),
		);
	},

	'the reserved stock is that of the confirmed orders': async ({ customers, orders }) => {
		for (const sku of skus) {
			const { reserved } = await customers.rest('check', Products, customers.operator, (one) =>
				one.stock({ sku }),
			);
			assert.equal(reserved, piecesOf(sku, orders), `${reserved} of ${sku} are reserved`);
		}
	},

	'the read models count each confirmed order once': async ({ customers, orders }) => {
		const [{ days }, { products }] = await customers.rest(
			'check',
			Orders,
			customers.operator,
			(one) => Promise.all([one.revenue(), one.popular()]),
		);
		assert.equal(sum(days.map((day) => day.orders)), confirmed(orders).length);
		assert.equal(
			sum(days.map(({ revenue }) => revenue.amountMinor)),
			sum(confirmed(orders).map(({ total }) => total.amountMinor)),
		);
		for (const { sku, pieces } of products) assert.equal(pieces, piecesOf(sku, orders), sku);
	},

	'each confirmed order has a receipt, and no rejected one': async ({ mails, orders }) => {
		for (const { id, status } of orders.filter((order) => order.status !== 'cancelled'))
			assert.equal(mails.has(`receipt-${id}`), status === 'confirmed', `${id} is ${status}`);
	},

	'the shared counter has each acknowledged view': async ({ customers }) => {
		const views = await customers.view();
		assert.ok(views >= customers.views, `it has ${views} of ${customers.views}`);
	},

	'no event, job, saga or transaction waits or has failed': async ({ fleet }) => {
		const work = await consoleOf(fleet).work({});
		const waiting = [
			...work.unreachable,
			...work.failed.filter(({ kind }) => kind !== 'job'),
			...work.transactions,
			...work.readers.filter((reader) => reader.waiting + reader.backloggedKeys > 0),
			...work.sagas.filter(({ isOpen }) => isOpen),
			// Schedules wait for their time, and a checkout that ends unconfirmed is kept with its declared error.
			...work.jobs.filter(({ isRejected, dueAtMs }) => !isRejected && dueAtMs < Date.now()),
			...work.jobs.filter(({ isRejected, attempts }) => !isRejected && attempts > 0),
		];
		assert.deepEqual(waiting, [], JSON.stringify(waiting.slice(0, 3)));
	},

	'the console has seen calls of every service in the last minutes': async ({ fleet }) => {
		const { nodes } = await consoleOf(fleet).map({ fromMs: Date.now() - 300_000 });
		const seen = new Set(nodes.filter(({ calls }) => calls > 0).map(({ name }) => name));
		assert.deepEqual([...new Set(allServices).difference(seen)], []);
	},

	'the mesh has all processes under one authority, and has denied no call': async ({ fleet }) => {
		const { mesh } = await consoleOf(fleet).mesh({});
		assert.ok(mesh?.enforce && mesh.calls.some(({ allowed }) => allowed > 0));
		const rejected = mesh.calls.filter((call) => call.denied > 0);
		assert.deepEqual(
			[mesh.processes.length, mesh.authorities.length, rejected],
			[fleet.instances.length, 1, []],
		);
	},
};

export async function ordersOf(customers: Customers, customer: Customer): Promise<Order[]> {
	const orders: Order[] = [];
	for (let next: { cursor?: string } | undefined = {}; next !== undefined;) {
		const page: { limit: number } = { limit: 100, ...next };
		const { items, nextCursor } = await customers.rest('check', Orders, customer, (one) =>
			one.list(page),
		);
		orders.push(...items);
		next = nextCursor === undefined ? undefined : { cursor: nextCursor };
	}
	return orders;
}

/** Whether an order that its customer has not cancelled ended as it had to. */
function isJustified({ status, reason, lines, total }: Order): boolean {
	if (reason === 'outOfStock') return lines.some(({ sku }) => sku in scarceStock);
	return total.amountMinor > DECLINED_ABOVE_MINOR ? reason === 'declined' : status === 'confirmed';
}

async function ledgerOf(customers: Customers): Promise<Partial<Record<string, number>>> {
	const { accounts } = await customers.rest('check', Payments, customers.operator, (payments) =>
		payments.ledger(),
	);
	return Object.fromEntries(accounts.map(({ name, balance }) => [name, balance.amountMinor]));
}

const consoleOf = ({ consoleUrl: baseUrl }: Fleet) => httpClient(Console, { baseUrl });

const confirmed = (orders: readonly Order[]) => orders.filter((one) => one.status === 'confirmed');

const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

function piecesOf(sku: string, orders: readonly Order[]): number {
	const lines = confirmed(orders).flatMap((order) => order.lines);
	return sum(lines.filter((line) => line.sku === sku).map(({ quantity }) => quantity));
}
