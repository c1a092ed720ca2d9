import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { BackgroundTask, type BackgroundTaskOptions, type TaskLease } from './background-task.ts';

/** A task whose runs end when the test says so. */
function controlled(options: Partial<BackgroundTaskOptions> = {}) {
	const clock = new ManualClock();
	const runs: PromiseWithResolvers<void>[] = [];
	const run = (): Promise<unknown> => {
		const ending = Promise.withResolvers<void>();
		runs.push(ending);
		return ending.promise;
	};
	const finish = async (): Promise<void> => {
		runs.at(-1)?.resolve();
		await settled();
	};
	return { clock, runs, finish, task: new BackgroundTask({ clock, run, ...options }) };
}

test('runs never overlap, and all wake-ups during one cause one more', async () => {
	const { task, runs, finish, clock } = controlled();
	task.wake();
	assert.equal(runs.length, 0);
	task.start();
	task.wake();
	task.wakeIn(5);
	clock.advance(5);
	assert.equal(runs.length, 1);
	await finish();
	assert.equal(runs.length, 2);
	await finish();
	assert.deepEqual([runs.length, clock.timers], [2, 0]);
});

test('the next run follows an interval after the end of the last one, however long it is', async () => {
	for (const intervalMs of [100, 2 ** 33]) {
		const { task, runs, finish, clock } = controlled({ intervalMs });
		const runsAfter = (ms: number): number => {
			clock.advance(ms);
			return runs.length;
		};
		task.start(10);
		assert.deepEqual([runsAfter(9), runsAfter(1), runsAfter(50)], [0, 1, 1]);
		await finish();
		assert.equal(clock.keptAlive, false);
		assert.deepEqual([runsAfter(intervalMs - 1), runsAfter(1)], [1, 2]);
	}
});

test('the earliest request for a run counts, also if it comes during a run', async () => {
	const { task, runs, finish, clock } = controlled({ intervalMs: 100 });
	task.start();
	task.wakeIn(30);
	task.wakeIn(60);
	await finish();
	clock.advance(30);
	assert.equal(runs.length, 2);
	await finish();
	clock.advance(99);
	assert.equal(runs.length, 2);
});

test('runNow waits for a run that starts after it, and not for later ones', async () => {
	const { task, finish } = controlled();
	let hasRun = false;
	task.start();
	void task.runNow().then(() => {
		hasRun = true;
	});
	await finish();
	assert.equal(hasRun, false);
	task.wake();
	await finish();
	assert.equal(hasRun, true);
	const waiting = task.runNow();
	task.stop();
	await waiting;
});

test('a failed run is reported and retried', async () => {
	const errors: unknown[] = [];
	const { task, runs, clock } = controlled({ retryDelayMs: 7, onError: (e) => errors.push(e) });
	task.start();
	runs[0]?.reject('broken');
	await settled();
	clock.advance(7);
	assert.deepEqual([errors, runs.length], [['broken'], 2]);
});

test('a run does not inherit the async context of the code that wakes it', () => {
	const tenant = new AsyncLocalStorage<string>();
	const seen: unknown[] = [];
	const { task } = controlled({ run: () => seen.push(tenant.getStore()) });
	tenant.run('acme', () => task.start());
	assert.deepEqual(seen, [undefined]);
});

test('with a lease it runs only while it is held, and releases it after all work has ended', async () => {
	const steps: string[] = [];
	let change = (_: boolean): void => {};
	const lease: TaskLease = {
		start: (onChange) => {
			change = onChange;
		},
		close: async () => void steps.push('released'),
	};
	const { task, runs, finish, clock } = controlled({
		lease,
		intervalMs: 10,
		onActive: () => steps.push('active'),
		onInactive: () => settled().then(() => steps.push('inactive')),
	});
	task.start();
	task.wake();
	assert.equal(runs.length, 0);
	change(true);
	task.wake();
	change(false);
	await finish();
	assert.deepEqual([runs.length, clock.timers], [1, 0]);

	change(true);
	const closed = task.close();
	await settled();
	assert.deepEqual(steps, ['active', 'inactive', 'active', 'inactive']);
	await finish();
	await closed;
	change(true);
	assert.deepEqual([steps.at(-1), runs.length, clock.timers], ['released', 2, 0]);
});
