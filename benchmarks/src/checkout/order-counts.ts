import assert from 'node:assert/strict';
import type { Observation } from '../harness/subject.ts';
import { type CountedPostgres, type Counts, countedPostgres } from '../load/counted-postgres.ts';
import { accountsFor, CUSTOMERS, Customers, isConfirmed } from './customers.ts';
import { startShop } from './running-shop.ts';
import type { ShopKind } from './shop-kind.ts';

/** The most that an order of the full shop may take, by the number of customers. */
export const orderBudgets = {
	[CUSTOMERS]: { writingTransactions: 1.5, statements: 26, roundTrips: 10 },
	1: { writingTransactions: 6, roundTrips: 22 },
} as const satisfies Record<number, Partial<Counts>>;

export interface CountedShop {
	readonly server: CountedPostgres;
	/** Returns the database work for each of so many orders. */
	count(customers: number, orders: number): Promise<Counts>;
}

/** Starts a shop on a private server. Both last as long as `opened`. */
export async function countedShop(
	opened: AsyncDisposableStack,
	kind: ShopKind,
	accounts: number = CUSTOMERS,
): Promise<CountedShop> {
	const server = await countedPostgres(opened);
	const shop = opened.adopt(await startShop(kind, { url: server.url }), (started) =>
		started.stop(),
	);
	const customers = await Customers.of(shop, accounts);
	let placed = 0;
	const place = (callers: number, orders: number) => {
		const end = placed + orders;
		const caller = async (): Promise<void> => {
			while (placed < end) {
				const n = placed++;
				assert.ok(isConfirmed(n, await customers.order(n)), `order ${n} is not confirmed`);
			}
		};
		return Promise.all(Array.from({ length: callers }, caller));
	};
	return {
		server,
		count: async (callers, orders) => {
			// Opens the connections and prepares the statements. The deferred work of these orders counts
			// in place of that of the last ones.
			await place(callers, Math.ceil(orders / 4));
			return server.count(orders, () => place(callers, orders));
		},
	};
}

/** Returns a row for each number of customers. */
export async function countOrders(kind: ShopKind, trials: number): Promise<readonly Observation[]> {
	await using opened = new AsyncDisposableStack();
	const shop = await countedShop(opened, kind, accountsFor(trials));
	const rows: Observation[] = [];
	for (const customers of [CUSTOMERS, 1] as const) {
		const counts = await shop.count(customers, trials * (customers === 1 ? 20 : 80));
		const budget: Partial<Counts> = kind.hasCountBudgets ? orderBudgets[customers] : {};
		const cell = (key: keyof Counts): string =>
			counts[key].toFixed(1) + (budget[key] === undefined ? '' : ` (budget: ${budget[key]})`);
		rows.push({
			customers,
			'writing transactions': cell('writingTransactions'),
			statements: cell('statements'),
			'round trips': cell('roundTrips'),
		});
	}
	return rows;
}
