import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { eventLimits } from '../../../../packages/flotilla/src/features/events/limits.ts';
import { Tallies } from './contracts.ts';

const BURSTS = 12;
const CALLS_IN_BURST = 12;
const KEYS = 6;

/** Commands arrive in bursts, so they share commits, and three instances share the delivery of their events. */
export const tallies: Simulation = simulation(
	'bursts are counted once and mirrored in order',
	import.meta.resolve('./app.ts'),
	{ instances: { tallies: 3, mirror: 2 }, clients: 1, forMs: 20_000, expectedErrors: ['not yet'] },
	async (world) => {
		const responses = new Map<string, number[]>();
		const client = world.client(Tallies);
		world.always('no event overtakes an earlier one of its key', 'mirror', (rows) => {
			assert.deepEqual(rows`select key, count from overtaken`, []);
		});
		world.eventually('each response has counted once, and the mirror has all', () => {
			const keys = [...responses.keys()].sort();
			const expected = keys.map((key) => ({ key, count: responses.get(key)?.length }));
			for (const service of ['tallies', 'mirror']) {
				const stored = world.rows(service)`select key, count from counts order by key`;
				assert.deepEqual(
					stored.map((row) => ({ ...row })),
					expected,
					service,
				);
			}
		});
		await world.times(BURSTS, async (burst) => {
			await world.sleep(burst * 1_500);
			await world.times(CALLS_IN_BURST, async (call) => {
				const key = `key-${Math.floor(world.random.next() * KEYS)}`;
				// Only late calls are rejected, when their groups have stopped using savepoints.
				const isRejected = burst >= BURSTS / 2 && world.random.next() < 0.15;
				const idempotencyKey = `${burst}-${call}`;
				const added = await world.retry(() =>
					client.try.add({ key, isRejected }, { idempotencyKey }),
				);
				assert.equal(added.ok, !isRejected);
				if (!added.ok) return;
				const counts = responses.get(key) ?? [];
				assert.ok(!counts.includes(added.value.count), 'two calls got the same count');
				responses.set(key, [...counts, added.value.count]);
			});
		});
	},
);

const DELIVERERS = 2;
const KEYS_IN_CALL = 100;
/** At least one instance has more events in its share than it keeps in memory. */
const CALLS_IN_BACKLOG = Math.floor((DELIVERERS * eventLimits.readAhead) / KEYS_IN_CALL) + 1;

/** An instance that is full stops reading the log, so it sees several polls while it is behind. */
export const backlog: Simulation = simulation(
	'a backlog that exceeds the memory reaches a subscriber that was down',
	import.meta.resolve('./app.ts'),
	{ instances: { tallies: DELIVERERS, mirror: 1 }, clients: 1, faults: 'none' },
	async (world) => {
		const client = world.client(Tallies);
		const total = CALLS_IN_BACKLOG * KEYS_IN_CALL;
		// The instances divide the keys after their first polls.
		await world.sleep(3_000);
		world.faults.crash('mirror-1');
		for (let call = 0; call < CALLS_IN_BACKLOG; call++) {
			const keys = Array.from({ length: KEYS_IN_CALL }, (_, index) => `key-${call}-${index}`);
			await world.retry(() => client.addNew({ keys }, { idempotencyKey: `${call}` }));
		}
		await world.sleep(4_000);
		world.faults.restart('mirror-1');
		world.eventually('the mirror has all keys', () => {
			assert.equal(world.rows('mirror')`select count(*) as keys from counts`[0]?.keys, total);
		});
	},
);
