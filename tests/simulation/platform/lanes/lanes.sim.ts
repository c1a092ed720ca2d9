import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { adminClient, JobsAdmin } from 'flotilla/admin';
import { Desk, steps, timeoutMs } from './contracts.ts';
import { order, orders, Probe } from './probe.ts';

const app = import.meta.resolve('./app.ts');

/** Nobody can know whether a handler still runs in a process that has gone silent, so these faults spare the processes. */
const options = {
	instances: { desk: 3, studio: 2 },
	faults: ['database.commit-unknown', 'database.serialization-failure', 'clock.offset'],
	expectedErrors: ['the work has failed'],
	forMs: 120_000,
} as const;

export const limits: Simulation = simulation(
	'lanes keep their limits across instances',
	app,
	options,
	async (world) => {
		const probe = new Probe(world);
		await world.times(3, async (sender) => {
			for (let round = 0; round < 3; round++) {
				await world.sleep(world.random.next() * 1_000);
				const name = `${sender}.${round}`;
				const once = { retry: { maxAttempts: 1 } };
				const isSlow = round === 0;
				await probe.enqueue(
					order('limited', `limited ${name}`, isSlow ? 2 * timeoutMs : 300, once),
					order(round === 1 ? 'local' : 'plain', `keyed ${name}`, 200, { key: 'one' }),
					order('trip', `${round === 1 ? '!' : ''}trip ${name}`, 1_500, { key: 'trips' }),
					order('plain', `plain ${name}`, 100),
				);
			}
		});
		const counts = () =>
			['limited', 'keyed', 'trip', 'plain'].map(
				(text) => probe.runs(text).filter((run) => run.endedMs).length,
			);
		await probe.until('all work ran', () => counts().every((count) => count >= 9), 100_000);
		assert.deepEqual(counts(), [9, 9, 9, 9]);
		assert.ok(probe.mostAtOnce('limited') <= 2, 'a lane exceeds its concurrency');
		assert.equal(probe.mostAtOnce('trip'), 1, 'the sagas of a key overlap');
		for (const round of ['.1', '.0']) assert.equal(new Set(probe.names(round)).size, 12);
		const ofStudio = probe.runs('keyed').filter(({ machine }) => machine.startsWith('studio'));
		for (const [index, run] of ofStudio.entries()) {
			assert.ok(run.beganMs >= (ofStudio[index - 1]?.endedMs ?? 0), 'the jobs of a key overlap');
		}
		world.eventually('only the jobs that have timed out are left', () => {
			const left = world.rows('desk')`select state, error from flotilla_jobs`;
			assert.equal(left.length, 3);
			for (const { state, error } of left) assert.match(`${state} ${error}`, /^failed .*DEADLINE/);
		});
	},
);

export const heartbeats: Simulation = simulation(
	'heartbeats keep a long job alive',
	app,
	options,
	async (world) => {
		const probe = new Probe(world);
		await probe.enqueue(order('convert', 'film'));
		await probe.until('it made progress', () => probe.runs().length === 5);
		const { items } = await world.retry(() => adminClient(JobsAdmin, world).list({}));
		assert.match(String(items[0]?.progress), /^\{"step":\d\}$|^\{"step":-\d+\}$/);
		assert.ok(items[0]?.startedAtMs !== undefined);
		await probe.drained();
		const expected = Array.from({ length: steps }, (_, index) => `film ${index + 1}`);
		assert.deepEqual(
			probe.names(),
			expected,
			'the retry does not continue where the first attempt has failed',
		);
	},
);

export const cancellations: Simulation = simulation(
	'a cancelled job never starts',
	app,
	options,
	async (world) => {
		const probe = new Probe(world);
		const found = new Map<string, string>();
		await probe.enqueue(...orders(4, order('limited', 'ahead', 300)));
		await world.times(12, async (index) => {
			const jobKey = `!job ${index}.`;
			await probe.enqueue(
				order(index % 2 ? 'limited' : 'plain', jobKey, 300, {
					jobKey,
					retry: { initialDelayMs: 60_000 },
				}),
			);
			await world.sleep(world.random.next() ** 3 * 300);
			const input = { command: index % 2 ? 'limited' : 'plain', jobKey } as const;
			const runsBefore = () => probe.runs(jobKey).length;
			const result = await world.retry(() =>
				world.client(Desk).cancel(input, { idempotencyKey: jobKey }),
			);
			found.set(jobKey, result.found === 'cancelled' ? `${runsBefore()}` : result.found);
			world.sometimes('a job is cancelled while it runs', result.found === 'running');
			world.sometimes('a job is cancelled while it waits', result.found === 'cancelled');
		});
		// Each would fail, and be retried in a minute.
		await probe.drained(30_000);
		for (const [jobKey, result] of found) {
			const runs = probe.runs(jobKey).length;
			assert.ok(
				result === 'running' ? runs <= 1 : `${runs}` === result,
				`${jobKey} was ${result}, and ran ${runs} times`,
			);
		}
	},
);
