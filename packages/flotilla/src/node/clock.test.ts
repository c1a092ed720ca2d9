import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { test } from 'node:test';
import { NodeClock } from './clock.ts';

const clock = new NodeClock();

test('a timer never fires before its delay has passed', async () => {
	const delaysMs = [0, 0.3, 1, 1.7, 3, 5.5];
	const earlyMs = await Promise.all(
		delaysMs.map((delayMs) => {
			const startMs = clock.monotonicMs();
			return new Promise<number>((resolve) => {
				clock.setTimer(delayMs, () => resolve(delayMs - (clock.monotonicMs() - startMs)));
			});
		}),
	);
	assert.deepEqual(
		earlyMs.filter((ms) => ms > 0),
		[],
	);
});

test('timers with one delay fire in the order in which they were set', async () => {
	for (let round = 0; round < 20; round++) {
		const fired: number[] = [];
		for (const number of [1, 2, 3, 4, 5, 6]) {
			clock.setTimer(1, () => fired.push(number));
			// Other work between two of them: the first one may be early, and the second one due.
			setTimeout(() => {
				for (const endMs = performance.now() + 0.1; performance.now() < endMs;);
			}, 1);
		}
		while (fired.length < 6) await new Promise(setImmediate);
		assert.deepEqual(fired, [1, 2, 3, 4, 5, 6]);
	}
});

test('a negative delay counts as none', async () => {
	await new Promise<void>((resolve) => {
		clock.setTimer(-5, resolve);
	});
});

test('a delay that the operating system cannot wait for is rejected', () => {
	assert.throws(() => clock.setTimer(2 ** 31, () => {}), TypeError);
	assert.throws(() => clock.setTimer(Number.NaN, () => {}), TypeError);
});

test('a cancelled timer does not fire, not even when it is due', async () => {
	const fired: string[] = [];
	await new Promise<void>((resolve) => {
		clock.setTimer(1, () => {
			second.cancel();
			second.cancel();
		});
		const second = clock.setTimer(1, () => fired.push('second'));
		clock.setTimer(5, resolve);
	});
	assert.deepEqual(fired, []);
});

test('cancelling a timer that has fired does no harm', async () => {
	await new Promise<void>((resolve) => {
		const timer = clock.setTimer(0, () => {
			timer.cancel();
			resolve();
		});
	});
});

test('what is deferred runs after the microtasks that are queued, and after those they queue', async () => {
	const order: string[] = [];
	await new Promise<void>((resolve) => {
		clock.defer(() => {
			order.push('deferred');
			resolve();
		});
		queueMicrotask(() => {
			order.push('microtask');
			queueMicrotask(() => order.push('microtask of a microtask'));
		});
		order.push('now');
	});
	assert.deepEqual(order, ['now', 'microtask', 'microtask of a microtask', 'deferred']);
});

test('both clocks run, and the monotonic one does not go back', () => {
	const wallMs = clock.wallMs();
	assert.ok(Math.abs(wallMs - Date.now()) < 1_000);
	let last = clock.monotonicMs();
	for (let i = 0; i < 1_000; i++) {
		const now = clock.monotonicMs();
		assert.ok(now >= last);
		last = now;
	}
});

test('callbacks and detached work have an empty async context, also if a request loaded the module', async () => {
	const requests = new AsyncLocalStorage<string>();
	const seen = () => requests.getStore();
	const stores = await requests.run('a request', async () => {
		const lazy = await import(`${import.meta.resolve('./empty-context.ts')}?lazily`);
		return Promise.all([
			new Promise((resolve) => clock.setTimer(0, () => resolve(seen()))),
			new Promise((resolve) => clock.defer(() => resolve(seen()))),
			clock.detach(seen),
			lazy.inEmptyContext(seen),
			seen(),
		]);
	});
	assert.deepEqual(stores, [undefined, undefined, undefined, undefined, 'a request']);
});

test('a hold delays the callbacks that are deferred during it, and keeps their order', async () => {
	const order: string[] = [];
	const { promise, resolve } = Promise.withResolvers<void>();
	clock.defer(() => order.push('before'));
	clock.holdDeferred(() => order.push('turn') < 4);
	clock.defer(() => order.push('first'));
	clock.defer(() => {
		order.push('second');
		clock.defer(resolve);
	});
	await promise;
	assert.deepEqual(order, ['before', 'turn', 'turn', 'turn', 'first', 'second']);
});
