import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { Life } from './app.ts';

const app = import.meta.resolve('./app.ts');
const listener = Symbol.for('lifecycle');
after(() => Reflect.deleteProperty(Array, listener));

interface Reported {
	readonly atMs: number;
	/** The machine and the number of its process: `life-1/1`. */
	readonly process: string;
	readonly what: string;
}

/** Records which process ran code, and when. */
async function eventsDuring(
	scenario: (world: World) => Promise<void>,
): Promise<readonly Reported[]> {
	const reported: Reported[] = [];
	const options = { seed: 1, faults: 'none', forMs: 20_000 } as const;
	const { failures } = await simulate(app, options, async (world) => {
		Reflect.set(Array, listener, (process: string, what: string) => {
			reported.push({ atMs: world.nowMs(), process, what });
		});
		await scenario(world);
	});
	assert.deepEqual(failures, []);
	return reported;
}

const between = (reported: readonly Reported[], process: string, fromMs: number, toMs: number) =>
	reported.filter(({ process: one, atMs }) => one === process && atMs >= fromMs && atMs < toMs);

for (const how of ['crash', 'powerLoss'] as const) {
	test(`after a ${how} nothing of the process runs: no timer, no iterator, no finally`, async () => {
		let diedMs = 0;
		let endMs = 0;
		const reported = await eventsDuring(async (world) => {
			const life = world.client(Life);
			const calls = [1, 2, 3, 4].map(() => world.retry(() => life.work({ forMs: 500 })));
			await world.sleep(300);
			diedMs = world.nowMs();
			world.faults[how]('life-1');
			await world.sleep(2_000);
			endMs = world.nowMs();
			world.faults.restart('life-1');
			await Promise.all(calls);
			await world.sleep(1_000);
		});
		assert.ok(between(reported, 'life-1/1', 0, diedMs).length > 3, 'it had been running');
		assert.deepEqual(between(reported, 'life-1/1', diedMs + 0.002, Number.POSITIVE_INFINITY), []);
		assert.ok(between(reported, 'life-2/1', diedMs, endMs).length > 10, 'others continue');
		assert.ok(between(reported, 'life-1/2', endMs, endMs + 5_000).length > 5, 'its successor runs');
	});
}

test('a twin and its successor run at once under one name, until the twin ends', async () => {
	let [startedMs, endedMs, lastMs] = [0, 0, 0];
	const reported = await eventsDuring(async (world) => {
		await world.sleep(500);
		const { end } = world.faults.twin('life-1');
		await world.sleep(500);
		startedMs = world.nowMs();
		const life = world.client(Life);
		await world.retry(() => life.work({ forMs: 10 }));
		await world.sleep(3_000);
		endedMs = world.nowMs();
		end();
		await world.sleep(1_000);
		lastMs = world.nowMs();
	});
	for (const process of ['life-1/1', 'life-1/2']) {
		assert.ok(between(reported, process, startedMs, endedMs).length > 20, `${process} runs`);
	}
	assert.deepEqual(between(reported, 'life-1/1', endedMs + 0.002, Number.POSITIVE_INFINITY), []);
	assert.ok(between(reported, 'life-1/2', endedMs, lastMs).length > 5);
});

test('a paused process does nothing, and then all that it missed', async () => {
	let pausedMs = 0;
	const reported = await eventsDuring(async (world) => {
		await world.sleep(500);
		pausedMs = world.nowMs();
		world.faults.pause('life-1', 5_000);
		await world.sleep(7_000);
	});
	assert.deepEqual(between(reported, 'life-1/1', pausedMs, pausedMs + 5_000), []);
	assert.ok(between(reported, 'life-1/1', pausedMs + 5_000, pausedMs + 7_000).length > 10);
});

test('manual faults are in the trace, and reject unknown machines', async () => {
	const options = { seed: 1, faults: 'none', forMs: 60_000, entries: 50_000 } as const;
	let [cutMs, rejoinedMs, healedMs] = [0, 0, 0];
	const { failures, entries } = await simulate(app, options, async (world) => {
		const { faults } = world;
		const wrong: readonly (() => unknown)[] = [
			() => faults.crash('life-9'),
			() => faults.powerLoss('life-9'),
			() => faults.restart('life-9'),
			() => faults.stop('life-9'),
			() => faults.pause('life-9', 1),
			() => faults.twin('life-9'),
			() => faults.jumpClock('life-9', 1),
			() => faults.partition(['life-1'], ['life-9']),
			() => faults.oneWayPartition(['life-9'], ['life-1']),
			() => faults.reset('life-1', 'life-9'),
		];
		for (const strike of wrong) assert.throws(strike, TypeError);
		const life = world.client(Life, { on: 'client-1' });
		const both = ['life-1', 'life-2'];
		cutMs = world.nowMs();
		const cut = faults.oneWayPartition(both, ['client-1']);
		const late = world.retry(() => life.work({ forMs: 1 }));
		await world.sleep(3_000);
		faults.jumpClock('life-1', -5_000);
		faults.reset('client-1', 'life-2');
		rejoinedMs = world.nowMs();
		cut.rejoin();
		await late;
		faults.partition(both, ['client-1', 'client-2']);
		faults.crash('life-2');
		faults.heal();
		healedMs = world.nowMs();
		await world.healed();
		await world.retry(() => life.work({ forMs: 1 }));
	});
	assert.deepEqual(failures, []);
	assert.deepEqual(
		entries.filter(({ kind }) => kind === 'fault by hand').map(({ text }) => text),
		[
			'life-1, life-2 cannot send to client-1',
			'the wall clock of life-1 jumps by -5000 ms',
			'the connections between client-1 and life-2 break',
			'life-1, life-2 and client-1, client-2 cannot reach each other',
			'the process on life-2 ends',
		],
	);
	assert.equal(entries.find(({ kind }) => kind === 'healed')?.atMs, healedMs);
	const results = entries.filter(({ text }) => /^life-\d → client-1 \d+ bytes/.test(text));
	// Packets that were already on their way still arrive.
	const held = results.filter(({ atMs }) => atMs > cutMs + 100 && atMs < rejoinedMs);
	assert.deepEqual(held, []);
	assert.ok(results.some(({ atMs }) => atMs > rejoinedMs));
});
