import assert from 'node:assert/strict';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { hostname } from 'node:os';
import { test } from 'node:test';
import { type SimulateOptions, simulate, type World } from '@flotilla/simulator';
import { adminClient, applyInBulk, selectInBulk, WorkAdmin } from 'flotilla/admin';
import { type Handled, handled, type Kind, kinds, Source } from './app.ts';

const app = import.meta.resolve('./app.ts');
const items = ['a', 'b', 'poison', 'c', 'd'];

/** Reads the errors of the failed work of each kind. */
const failed: Readonly<Record<Kind, (world: World) => readonly unknown[]>> = {
	job: (world) => world.rows('source')`select error from flotilla_jobs where state = 'failed'`,
	event: (world) => world.rows('source')`select error from flotilla_parked where next_at_ms > 9e15`,
	saga: (world) => world.rows('victim')`select error from flotilla_sagas where state = 'failed'`,
	projection: (world) =>
		world.rows('victim')`select error from flotilla_views where has_failed = 1`,
	connector: (world) => world.rows('partner')`select error from feed_rejected`,
};

/** Submits the items, restarts each process that the poison kills, and reports what happened within 100 s. Then an operator retries the work without fixing it. */
async function poisoned(kind: Kind, options: Partial<SimulateOptions>) {
	const seen = new Set<string>();
	let crashes = 0;
	let crashesBeforeRetry = 0;
	let errors: readonly unknown[] = [];
	let listener = (_: unknown): void => {};
	const { failures } = await simulate(
		app,
		{ seed: 1, faults: 'none', ...options },
		async (world) => {
			const dead = new Set<string>();
			listener = (message) => {
				const { item, isPoison } = message as Handled;
				const machine = hostname();
				if (dead.has(machine)) return;
				if (!isPoison) return void seen.add(item);
				crashes++;
				dead.add(machine);
				world.faults.crash(machine);
			};
			subscribe(handled, listener);
			if (kind === 'connector') for (const item of items) world.broker.publish('items', item);
			const submitting = world.retry(() =>
				world.client(Source).submit({ kind, items }, { idempotencyKey: 'once' }),
			);
			const supervise = async (seconds: number): Promise<void> => {
				for (let second = 0; second < seconds; second++) {
					await world.sleep(1_000);
					for (const machine of dead) world.faults.restart(machine);
					dead.clear();
				}
			};
			await supervise(100);
			await submitting;
			crashesBeforeRetry = crashes;
			// A message is decoded within this call, which therefore gets no response.
			const retrying = selectInBulk(adminClient(WorkAdmin, world), {
				action: 'retry',
				filter: { kind },
			}).then((selection) =>
				applyInBulk(selection, { perSecond: 1_000, sleep: (ms) => world.sleep(ms) }),
			);
			await Promise.all([retrying.catch(() => {}), supervise(20)]);
			errors = failed[kind](world);
		},
	).finally(() => unsubscribe(handled, listener));
	assert.deepEqual(failures, []);
	return {
		crashes: crashesBeforeRetry,
		retryCrashes: crashes - crashesBeforeRetry,
		errors,
		seen: [...seen].sort(),
	};
}

const layouts: Readonly<Record<string, Partial<SimulateOptions>>> = {
	'in one process': { instances: 'one process' },
	'in a fleet': { instances: 2 },
	'on replicated databases': { replicated: true },
};

for (const [layout, options] of Object.entries(layouts)) {
	for (const kind of kinds) {
		test(`${kind}: work that kills its process fails after a few crashes, and nothing else does, ${layout}`, async () => {
			const { crashes, retryCrashes, errors, seen } = await poisoned(kind, options);
			assert.equal(errors.length, 1);
			assert.match(JSON.stringify(errors), /FLOTILLA_WORK_CRASHED.* 4 times in a row/);
			// A projection keeps the order of its log.
			assert.deepEqual(seen, kind === 'projection' ? ['a', 'b'] : ['a', 'b', 'c', 'd']);
			assert.ok(crashes <= 6, `${crashes} crashes`);
			assert.equal(retryCrashes, 1);
		});
	}
}
