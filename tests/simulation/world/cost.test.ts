// The cost of a seed, in counts: times depend on the machine. Each bound is about a tenth above the count.
import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { registerHooks } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { runBatch, simulate } from '@flotilla/simulator';
import { simulatedShop } from '../../../benchmarks/src/simulator/simulated-shop.ts';
import { inspectApp } from '../../../packages/simulator/src/machine/machine-app.ts';
import { Tallies } from '../platform/tallies/contracts.ts';

const shop = import.meta.resolve('../../../examples/shop/app/src/app.ts');
const options = { seed: 1, instances: 3, faults: 'none', forMs: 70_000, entries: 100_000 } as const;

test('the start of the shop, and an idle minute of it, stay within their events and statements', async (t) => {
	const { failures, entries } = await simulate(shop, options, (world) => world.sleep(70_000));
	assert.deepEqual(failures, []);
	const phases = [
		{ name: 'start', fromMs: 0, untilMs: 1_000, eventsMax: 3_900, statementsMax: 1_075 },
		{ name: 'idle', fromMs: 10_000, untilMs: 70_000, eventsMax: 8_200, statementsMax: 2_375 },
	];
	for (const { name, fromMs, untilMs, eventsMax, statementsMax } of phases) {
		const events = entries.filter(({ atMs }) => atMs >= fromMs && atMs < untilMs);
		const statements = events.filter(({ kind }) => kind === 'sql');
		const counts = `${name}: ${events.length} described events, ${statements.length} statements`;
		t.diagnostic(counts);
		assert.ok(statements.length > 0 && statements.length <= statementsMax, counts);
		assert.ok(events.length <= eventsMax, counts);
	}
});

test('an order of the benchmark stays within its events, its round trips to databases and its reads of logs', async (t) => {
	const seconds = 60;
	const { report, placed } = await simulatedShop(seconds, {
		faults: 'none',
		entries: 100_000,
	}).operate(0);
	const { length: roundTrips } = report.entries.filter(
		({ kind, text }) => kind === 'message' && /^\S+ → db-/.test(text),
	);
	const { length: reads } = report.entries.filter(
		({ kind, text }) => kind === 'sql' && text.startsWith('with bounds as materialized'),
	);
	const counts = `${report.events / placed} events, ${roundTrips / placed} round trips, ${reads / placed} reads of logs`;
	t.diagnostic(counts);
	assert.ok(report.events / placed <= 320 && roundTrips > 0 && roundTrips / placed <= 57, counts);
	// Most of its events have two readers, which share a read.
	assert.ok(reads > 0 && reads / placed <= 3.6, counts);
});

test('an emitter prepares the log for all of its readers in the same round trips', async (t) => {
	const { failures, entries } = await simulate(shop, { ...options, instances: 1 }, async () => {});
	assert.deepEqual(failures, []);
	const { length: roundTrips } = entries.filter(
		({ kind, text }) =>
			kind === 'message' &&
			text.startsWith('orders-1 → db-orders') &&
			/ (?:into|update|from) flotilla_(?:readers|start_points|schema_versions)\b/.test(text),
	);
	t.diagnostic(`${roundTrips} round trips`);
	assert.ok(roundTrips > 0 && roundTrips <= 34, `${roundTrips} round trips`);
});

test('a restart sends no statement twice in a row, and a service without events, jobs or sagas then sends six in ten seconds', async () => {
	const tallies = import.meta.resolve('../platform/tallies/app.ts');
	const [restartMs, idleMs] = [5_000, 20_000];
	const { failures, entries } = await simulate(
		tallies,
		{ ...options, instances: 1 },
		async (world) => {
			await world.sleep(restartMs);
			for (const machine of ['tallies-1', 'mirror-1']) world.faults.crash(machine);
			for (const machine of ['tallies-1', 'mirror-1']) world.faults.restart(machine);
			await world.sleep(idleMs + 10_000);
		},
	);
	assert.deepEqual(failures, []);
	const statementsOf = (database: string, fromMs: number, untilMs: number) =>
		entries
			.filter(({ kind, machine }) => kind === 'sql' && machine === database)
			.filter(({ atMs }) => atMs >= fromMs && atMs < untilMs)
			.map(({ text }) => text);
	const starting = statementsOf('db-mirror', restartMs, idleMs);
	assert.ok(starting.length > 0);
	assert.deepEqual(
		starting.filter((text, index) => text === starting[index - 1]),
		[],
	);
	const idle = statementsOf('db-mirror', idleMs, idleMs + 10_000);
	assert.ok(idle.length > 0 && idle.length <= 6, idle.join('\n'));
});

test('an event makes one of three instances read the log, and the cursors follow within a poll', async (t) => {
	const [events, seconds] = [20, 10];
	let fromMs = 0;
	const tallies = import.meta.resolve('../platform/tallies/app.ts');
	const { failures, entries } = await simulate(tallies, options, async (world) => {
		await world.sleep(5_000);
		fromMs = world.nowMs();
		await world.times(events, async (index) => {
			await world.sleep((index * seconds * 1_000) / events);
			await world.client(Tallies).add({ key: `k${index}`, isRejected: false });
		});
		// Too short for a poll to deliver what a notification has not.
		await world.sleep(100);
		assert.equal(world.rows('mirror')`select count from counts`.length, events);
		await world.sleep(1_000);
		const behind = world.rows('tallies')`
			select reader from flotilla_readers where position < (select max(position) from flotilla_log)`;
		assert.deepEqual(behind, []);
	});
	assert.deepEqual(failures, []);
	const { length: reads } = entries.filter(
		({ atMs, kind, text }) =>
			atMs >= fromMs && kind === 'sql' && text.startsWith('with bounds as materialized'),
	);
	t.diagnostic(`${reads} reads`);
	// Each instance also reads every ten seconds, to check its claim.
	assert.ok(reads > 0 && reads <= events + 3, `${reads} reads`);
});

test('a further run of the shop loads no module, and shares its contracts and its catalogue', async (t) => {
	const start = () => simulate(shop, { seed: 1, instances: 1, faults: 'none' }, async () => {});
	await start();
	const loaded: string[] = [];
	const hooks = registerHooks({
		load(url, context, next) {
			loaded.push(url);
			return next(url, context);
		},
	});
	t.after(() => hooks.deregister());
	await start();
	assert.deepEqual(loaded, []);
	const [one, other] = [await inspectApp(shop, {}), await inspectApp(shop, {})];
	assert.notEqual(one, other);
	for (const [index, { contract }] of one.services.entries())
		assert.equal(contract, other.services[index]?.contract);
	const [first, second] = [one, other].map(({ services }) =>
		services
			.flatMap(({ migrations = [] }) => migrations)
			.find(({ name }) => name === '0002-catalogue'),
	);
	assert.ok(first !== undefined && first === second);
});

test('a thread explains its finding before it runs further seeds', async () => {
	const app = import.meta.resolve('../workloads/generated/app.ts');
	const broken = readFileSync(new URL(app), 'utf8').replace('create table', 'create tabel');
	const order: string[] = [];
	await runBatch({
		files: [app],
		seeds: [1, 2],
		jobs: 1,
		shrinkAttemptsMax: 1,
		options: { replacements: new Map([[app, broken]]) },
		on: { ran: ({ seed }) => order.push(`ran ${seed}`), found: () => order.push('found') },
	});
	assert.deepEqual(order, ['ran 1', 'found', 'ran 2']);
});

test('further seeds add nothing to the compile cache', async (t) => {
	const directory = mkdtempSync(join(tmpdir(), 'flotilla-compile-'));
	const { env } = process;
	t.after(() => {
		process.env = env;
		rmSync(directory, { recursive: true });
	});
	process.env = { ...env, NODE_COMPILE_CACHE: directory, NODE_COMPILE_CACHE_PORTABLE: '' };
	const entriesAfter = async (seeds: readonly number[]): Promise<number> => {
		await runBatch({ files: [import.meta.resolve('./memory.sim.ts')], seeds, jobs: 1 });
		return readdirSync(directory, { recursive: true }).length;
	};
	const first = await entriesAfter([1]);
	assert.ok(first > 100, 'the cache is in use');
	assert.equal(await entriesAfter([1, 1, 1, 1]), first);
});
