// Open streams and idle processes cost little, and still notice changes. All times are virtual.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { Boards, Reports } from './boards/contracts.ts';

const office = import.meta.resolve('./boards/app.ts');
const common = { seed: 1, faults: 'none', forMs: 120_000, entries: 200_000 } as const;

/** So many that their turns cannot stand in for a signal. */
const STREAMS = 120;
const ids = Array.from({ length: STREAMS }, (_, index) => `b${index}`);

/** Opens a stream for each board. Returns a function that lists the boards whose last count is not the expected one. */
async function watchAll(
	world: World,
	watch: (id: string) => AsyncIterable<{ readonly count: number }>,
): Promise<(expected: number) => readonly string[]> {
	const counts = new Map<string, number>();
	const follow = async (id: string): Promise<void> => {
		for await (const { count } of watch(id)) counts.set(id, count);
	};
	for (const id of ids) {
		follow(id).catch(() => counts.delete(id));
		await world.sleep(10);
	}
	await world.sleep(3_000);
	return (expected) => ids.filter((id) => counts.get(id) !== expected);
}

test('without a change, 5 streams read each second, and an event adds only a few', async () => {
	const { failures, entries } = await simulate(
		office,
		{ ...common, instances: 1 },
		async (world) => {
			const boards = world.client(Boards);
			await watchAll(world, (id) => boards.watch({ id }));
			await world.sleep(20_000);
			for (const id of ids.slice(0, 50)) {
				await boards.mark({ id, keys: [id] });
				await world.sleep(200);
			}
		},
	);
	assert.deepEqual(failures, []);
	const statements = entries.filter(({ kind }) => kind === 'sql');
	const startMs = statements.find(({ text }) => text.includes('insert into marks'))?.atMs ?? 0;
	const perSecond = (fromMs: number, pattern: RegExp): number =>
		statements.filter(
			({ atMs, text }) => atMs >= fromMs && atMs < fromMs + 10_000 && pattern.test(text),
		).length / 10;
	const quiet = perSecond(startMs - 10_000, /from marks/);
	assert.ok(quiet > 0 && quiet <= 5, `${quiet} reads`);
	// The turns, the keys of the log, and the polls of both services and of the projection.
	assert.ok(perSecond(startMs - 10_000, /^select/) <= 10);
	// The turns, and two reads for each event: after its commit, and when the log names its key.
	assert.ok(perSecond(startMs, /from marks/) <= 32 + 2 * 5);
});

test('a command without a transaction wakes no stream', async () => {
	const options = { ...common, instances: 1 };
	const { failures, entries } = await simulate(office, options, async (world) => {
		const boards = world.client(Boards);
		await watchAll(world, (id) => boards.watch({ id }));
		for (let seconds = 0; seconds < 10; seconds++) {
			await boards.ping();
			await world.sleep(1_000);
		}
	});
	assert.deepEqual(failures, []);
	const reads = entries.filter(({ kind, text }) => kind === 'sql' && text.includes('from marks'));
	assert.ok(reads.length < 4 * STREAMS, `${reads.length} reads`);
});

const topologies = {
	'one process': { instances: 'one process' },
	'two instances': { instances: 2 },
	'a replicated database': { instances: 3, replicated: true },
} as const;

for (const [name, topology] of Object.entries(topologies)) {
	test(`streams get events at once, and other commits and projections within a second: ${name}`, async () => {
		const { failures } = await simulate(office, { ...common, ...topology }, async (world) => {
			const [boards, reports] = [world.client(Boards), world.client(Reports)];
			const behind = await watchAll(world, (id) => boards.watch({ id }));
			const reportsBehind = await watchAll(world, (id) => reports.watch({ id }));
			assert.deepEqual([behind(0), reportsBehind(0)], [[], []]);

			for (const id of ids) await boards.mark({ id, keys: [id] });
			await world.sleep(200);
			assert.deepEqual(behind(1), []);
			await world.sleep(1_300);
			assert.deepEqual(reportsBehind(1), []);

			for (const id of ids) await boards.mark({ id, keys: [] });
			await world.sleep(1_100);
			assert.deepEqual(behind(2), []);

			// These keys exceed a notification.
			for (const id of ids.slice(0, 2)) {
				await boards.mark({ id, keys: [id, ...ids.slice(0, 25).map((one) => one.padEnd(200))] });
				await world.sleep(200);
				assert.ok(!behind(3).includes(id));
			}
		});
		assert.deepEqual(failures, []);
	});
}

test('streams that read a copy which was cut off get its changes when it catches up', async () => {
	const options = { ...common, ...topologies['a replicated database'] };
	const { failures } = await simulate(office, options, async (world) => {
		const boards = world.client(Boards);
		const behind = await watchAll(world, (id) => boards.watch({ id }, { consistency: 'eventual' }));
		const cut = world.faults.partition(['office-3'], ['office-1', 'office-2']);
		await world.sleep(3_000);
		await world.times(STREAMS, (index) => {
			const id = `b${index}`;
			const keys = index % 2 === 0 ? [id] : [];
			return world.retry(() => boards.mark({ id, keys }, { idempotencyKey: id }));
		});
		await world.sleep(2_000);
		assert.notDeepEqual(behind(1), []);
		cut.rejoin();
		const before = behind(1).length;
		for (let waits = 0; waits < 200 && behind(1).length === before; waits++) await world.sleep(100);
		await world.sleep(1_200);
		assert.deepEqual(behind(1), []);
	});
	assert.deepEqual(failures, []);
});

test('the only instances of the plain shop send at most 4 queries a second while they are idle', async () => {
	const shop = import.meta.resolve('../../examples/plain-shop/src/app.ts');
	const options = { ...common, instances: 1 };
	const { failures, entries } = await simulate(shop, options, (world) => world.sleep(80_000));
	assert.deepEqual(failures, []);
	const { length } = entries.filter(
		({ kind, atMs }) => kind === 'sql' && atMs >= 20_000 && atMs < 80_000,
	);
	assert.ok(length > 0 && length / 60 <= 4, `${length / 60} a second`);
});
