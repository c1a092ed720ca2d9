import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Scenario, simulate, type World } from '@flotilla/simulator';
import { adminClient, applyInBulk, selectInBulk, WorkAdmin } from 'flotilla/admin';
import { Source, Store } from './app.ts';

const app = import.meta.resolve('./app.ts');
const sizeAndLimit = /changes 4[5-9]\d{5} bytes of \w+; the limit is 4194304/;

/** Together they exceed a write of a replicated database. */
const twelve = Array.from({ length: 12 }, (_, id) => ({ id: `${id}`, bytes: 390_000 }));
const huge = { id: 'huge', bytes: 4_500_000 };
const small = { id: 'small', bytes: 3 };

async function onMembers(scenario: Scenario): Promise<void> {
	const limits = { eventLength: 2_000_000, eventsPerSnapshot: 1 };
	const options = { seed: 1, faults: 'none', replicated: true, limits } as const;
	const { failures } = await simulate(
		app,
		{ ...options, expectedErrors: [sizeAndLimit] },
		scenario,
	);
	assert.deepEqual(failures, []);
}

async function until(world: World, condition: () => boolean | Promise<boolean>): Promise<void> {
	for (const endMs = world.nowMs() + 20_000; !(await condition()); await world.sleep(200)) {
		assert.ok(world.nowMs() < endMs, `it never happened: ${condition}`);
	}
}

async function failedWork(world: World) {
	return (await adminClient(WorkAdmin, world).list({ state: 'failed' })).items;
}

for (const kind of ['job', 'event', 'projection'] as const) {
	test(`${kind}: a batch that writes too much shrinks, and one item that does fails at once`, () =>
		onMembers(async (world) => {
			await world.client(Source).submit({ kind, items: [...twelve, huge] });
			await until(world, async () => (await failedWork(world)).length > 0);
			const rows = world.rows('store');
			const written = (): unknown =>
				kind === 'projection'
					? rows`select positions_read as count from flotilla_views`[0]?.count
					: rows`select id from blobs`.length;
			await until(world, () => written() === twelve.length);
			const [failed, ...others] = await failedWork(world);
			assert.deepEqual([failed?.kind, failed?.attempts, others], [kind, 1, []]);
			assert.match(failed?.error ?? '', sizeAndLimit);
		}));
}

const emitted = (world: World): readonly unknown[] =>
	world.rows('partner')`select ordering_key as id from flotilla_log order by entry`.map(
		({ id }) => id,
	);

test('an inbound connector takes a backlog of large messages, and of small ones that become large events', () =>
	onMembers(async (world) => {
		for (const item of twelve)
			world.broker.publish('items', JSON.stringify(item).padEnd(item.bytes));
		for (const item of twelve) world.broker.publish('items', item);
		await until(world, () => emitted(world).length === 24);
		assert.deepEqual(
			emitted(world),
			[...twelve, ...twelve].map(({ id }) => id),
		);
	}));

test('an inbound connector keeps a message that can never fit as failed work, and continues', () =>
	onMembers(async (world) => {
		for (const message of [huge, 'x'.repeat(huge.bytes), small])
			world.broker.publish('items', message);
		await until(world, () => emitted(world).length > 0);
		const request = { action: 'retry', filter: { kind: 'connector' } } as const;
		const selection = await selectInBulk(adminClient(WorkAdmin, world), request);
		const retried = await applyInBulk(selection, {
			perSecond: 100,
			sleep: (ms) => world.sleep(ms),
		});
		assert.deepEqual(retried, { total: 2, changed: 0, skipped: 0, stillFailed: 2 });
		const [grown, unkept] = await failedWork(world);
		assert.match(grown?.error ?? '', sizeAndLimit);
		assert.match(unkept?.error ?? '', /has 4500000 bytes, and was not kept.*the limit is 4194304/);
		assert.deepEqual(emitted(world), ['small']);
	}));

test('`atomic` rejects changes that are too large before it decides, and the database takes writes', () =>
	onMembers(async (world) => {
		const rejection = { effect: 'none', message: sizeAndLimit };
		await assert.rejects(world.client(Source).storeAtomically(huge), rejection);
		await world.client(Source).storeAtomically(small);
		assert.deepEqual(world.rows('store')`select count(*) as count from blobs`[0]?.count, 1);
	}));

test('an aggregate whose state is too large for a snapshot still changes', () =>
	onMembers(async (world) => {
		for (const [index, { bytes }] of [small, huge, small].entries()) {
			assert.equal(await world.client(Store).grow({ id: 'text', bytes }), index + 1);
		}
		assert.equal(world.rows('store')`select version from flotilla_snapshots`[0]?.version, 1);
	}));
