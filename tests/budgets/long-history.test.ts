// A statement that reads all earlier events, jobs or sagas passes every other test, and slows a service down over months.
// The steps of SQLite's virtual machine show it after a hundred orders.
import assert from 'node:assert/strict';
import { StatementSync } from 'node:sqlite';
import { type TestContext, test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { Orders } from '@shop/contracts';
import { adminClient, EventsAdmin } from 'flotilla/admin';

/** The orders between the two measurements. Reading a row takes at least two steps. */
const ORDERS = 100;
/** Long enough for the counts and sweeps that run every ten seconds. */
const MEASURED_SECONDS = 12;

const bySagas = import.meta.resolve('../../examples/shop/app/src/app-by-saga.ts');
const byEvents = import.meta.resolve('../../examples/shop/app/src/app-by-events.ts');

const cases = [
	['sagas on embedded databases', bySagas, { instances: 'one process' }],
	['sagas on database servers', bySagas, { instances: 2 }],
	['events on database servers', byEvents, { instances: 2 }],
] as const;

/** `stat` is missing from the types of Node. */
type CountingStatement = StatementSync & { stat(counter: 'vmStep'): number };

/**
 * The fewest steps that each statement took. A larger batch or a backlog does not raise them. Runs without a row count apart,
 * because they can skip the subqueries of a condition.
 */
type Steps = Map<StatementSync, { withRows?: number; without?: number }>;

for (const [name, shop, topology] of cases) {
	test(`no statement gets slower with earlier orders: ${name}`, async (t) => {
		const measure = stepCounter(t);
		const options = { seed: 1, faults: 'none', forMs: 60_000, ...topology } as const;
		let slower: readonly string[] | undefined;
		const { failures } = await simulate(shop, options, async (world) => {
			const early = await measure(() => useShop(world));
			await placeOrders(world, ORDERS, 20);
			await world.sleep(3_000);
			const late = await measure(() => useShop(world));
			assert.ok(late.size > 30, `only ${late.size} statements ran`);
			slower = slowerStatements(early, late);
		});
		assert.deepEqual(failures, []);
		assert.deepEqual(slower, []);
	});
}

async function useShop(world: World): Promise<void> {
	await placeOrders(world, MEASURED_SECONDS, 1_000);
	await adminClient(EventsAdmin, world).readers({});
}

function placeOrders(world: World, count: number, everyMs: number): Promise<unknown> {
	return world.times(count, async (index) => {
		await world.sleep(index * everyMs);
		const principal = { subject: `customer-${index}`, issuer: 'test', scopes: ['user'] };
		await world.client(Orders, { principal }).place({ lines: [{ sku: 'COF-001', quantity: 1 }] });
	});
}

function slowerStatements(early: Steps, late: Steps): readonly string[] {
	return [...late].flatMap(([statement, after]) => {
		const before = early.get(statement) ?? {};
		const pairs = [
			[before.withRows ?? before.without, after.withRows],
			[before.without ?? before.withRows, after.without],
		];
		return pairs
			.filter(([from = Infinity, to = 0]) => to >= from + 2 * ORDERS)
			.map(([from, to]) => `${from} → ${to}: ${statement.sourceSQL}`);
	});
}

/** Returns a function that counts the steps of all statements while its argument runs. */
function stepCounter(t: TestContext): (work: () => Promise<unknown>) => Promise<Steps> {
	let fewest: Steps = new Map();
	for (const name of ['run', 'all'] as const) {
		const original: () => unknown = StatementSync.prototype[name];
		function counted(this: CountingStatement, ...values: []): unknown {
			const before = this.stat('vmStep');
			const result = original.apply(this, values);
			const kind = Array.isArray(result) && result.length > 0 ? 'withRows' : 'without';
			const known = fewest.get(this);
			const steps = Math.min(this.stat('vmStep') - before, known?.[kind] ?? Infinity);
			fewest.set(this, { ...known, [kind]: steps });
			return result;
		}
		// A mock would record a stack trace for each call.
		Object.assign(StatementSync.prototype, { [name]: counted });
		t.after(() => void Object.assign(StatementSync.prototype, { [name]: original }));
	}
	return async (work) => {
		fewest = new Map();
		await work();
		return new Map(fewest);
	};
}
