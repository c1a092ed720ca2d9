import assert from 'node:assert/strict';
import { once } from 'node:events';
import { test } from 'node:test';
import { Worker } from 'node:worker_threads';
import { watchWorker } from './watchdog.ts';

const ways = {
	computes: 'for (;;);',
	awaits: "require('node:worker_threads').parentPort.on('message', () => {});",
	polls: 'setInterval(() => {}, 1);',
	blocks: 'Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);',
};

for (const [way, source] of Object.entries(ways)) {
	test(`a thread that ${way} forever is hung`, async () => {
		await using worker = new Worker(source, { eval: true });
		const hung = Promise.withResolvers<void>();
		const unwatch = watchWorker(worker, 200, hung.resolve);
		await hung.promise;
		unwatch();
	});
}

test('a pause that is longer than the limit does not make a thread hung', async () => {
	await using worker = new Worker(ways.awaits, { eval: true });
	await once(worker, 'online');
	let isHung = false;
	const unwatch = watchWorker(worker, 200, () => {
		isHung = true;
	});
	// As in a paused process, no timer fires and the worker does nothing.
	Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 400);
	await new Promise((resolve) => setTimeout(resolve, 25));
	unwatch();
	assert.equal(isHung, false);
});
