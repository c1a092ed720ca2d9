// The database work of commands and orders on PostgreSQL. It depends on how many callers share a commit, so the runner
// gives this file all cores.
import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { CUSTOMERS } from './checkout/customers.ts';
import { countedShop, orderBudgets } from './checkout/order-counts.ts';
import { services } from './checkout/shop-kind.ts';
import { flotillaPostgres, flotillaSagaPostgres } from './checkout/shop-kinds.ts';
import { countedPostgres } from './load/counted-postgres.ts';
import { holdSnapshot } from './load/hold-snapshot.ts';
import { noPostgres } from './load/missing.ts';
import { openScratch } from './load/scratch.ts';
import { NotesFleet } from './scale/notes-fleet.ts';
import type { Load } from './scale/notes-process.ts';

const skip = noPostgres() ?? false;
const IDLE_SECONDS = 10;
const REBALANCE_TIMEOUT_MS = 45_000;

test('the full shop, with a process for each service', { skip }, async (t) => {
	await using opened = new AsyncDisposableStack();
	const shop = await countedShop(opened, flotillaPostgres);

	await t.test('the orders of 16 customers share their transactions and round trips', (t) =>
		assertWithin(t, orderBudgets[CUSTOMERS], () => shop.count(CUSTOMERS, 320)),
	);

	await t.test('the order of a single customer takes little more than its own transactions', (t) =>
		assertWithin(t, orderBudgets[1], () => shop.count(1, 80)),
	);

	await t.test('an idle process writes at most once in five seconds', (t) =>
		assertWithin(t, { writingTransactions: 0.2 }, () =>
			shop.server.count(IDLE_SECONDS * services.length, () => sleep(IDLE_SECONDS * 1_000)),
		),
	);
});

test('an order of 16 customers whose checkout is a saga', { skip }, async (t) => {
	await using opened = new AsyncDisposableStack();
	const shop = await countedShop(opened, flotillaSagaPostgres);
	await assertWithin(t, { writingTransactions: 3, statements: 34 }, () =>
		shop.count(CUSTOMERS, 320),
	);
});

test('the smallest command with an event and a subscriber', { skip }, async (t) => {
	await using opened = new AsyncDisposableStack();
	const server = await countedPostgres(opened);
	const { directory } = (await openScratch(opened, false)).scratch;
	const fleet = opened.use(new NotesFleet({ ...server, directory }));
	await fleet.growTo(1);
	const count = (load: Load) => server.count(load.commands, () => fleet.run(load));
	const crowd: Load = { command: 'add', commands: 1_024, callers: 64 };
	await fleet.run(crowd);

	await t.test('64 callers share their transactions and round trips', (t) =>
		assertWithin(t, { writingTransactions: 0.25, roundTrips: 0.3 }, () => count(crowd)),
	);

	await t.test('64 callers that change one row do not abort each other', (t) =>
		assertWithin(t, { rollbacks: 0.1 }, () =>
			count({ ...crowd, command: 'increment', commands: 320 }),
		),
	);

	await t.test('an old snapshot does not make commands touch more pages', async (t) => {
		const single: Load = { command: 'add', commands: 100, callers: 1 };
		const { pages } = await count(single);
		await using _ = await holdSnapshot(server.directUrl);
		await fleet.run({ ...crowd, commands: 5_000 });
		await assertWithin(t, { pages: 1.5 * pages }, () => count(single));
	});

	await t.test('the busiest of 4 instances delivers at most 35 % of the events', async (t) => {
		await fleet.growTo(4);
		const timeout = AbortSignal.timeout(REBALANCE_TIMEOUT_MS);
		let busiestShare = 1;
		while (busiestShare > 0.35 && !timeout.aborted) ({ busiestShare } = await fleet.run(crowd));
		await assertWithin(t, { busiestShare: 0.35 }, () => fleet.run(crowd));
	});
});

/**
 * Asserts that the best of three measurements is within the budget. Timers add work in proportion to the time, so a
 * stall of the machine raises the counts of one measurement. A regression raises all three.
 */
async function assertWithin<Key extends string>(
	t: TestContext,
	budget: Readonly<Record<Key, number>>,
	measure: () => Promise<Readonly<Record<NoInfer<Key>, number>>>,
): Promise<void> {
	const keys = Object.keys(budget) as Key[];
	const reports: string[] = [];
	while (reports.length < 3) {
		const measured = await measure();
		const report = keys
			.map((key) => `${key} ${measured[key].toFixed(2)} of ${budget[key]}`)
			.join(', ');
		if (keys.every((key) => measured[key] <= budget[key])) return t.diagnostic(report);
		reports.push(report);
	}
	assert.fail(`over budget:\n${reports.join('\n')}`);
}
