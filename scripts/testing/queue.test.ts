import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runQueue } from './queue.mjs';

/** Runs eight jobs on two cores. None ends before twenty samples were taken. */
async function mostAtOnce(busyCores: number, jobs?: number): Promise<number> {
	const sampled = Promise.withResolvers<void>();
	const started: number[] = [];
	let samples = 0;
	let running = 0;
	let most = 0;
	const busy = () => {
		if (++samples === 20) sampled.resolve();
		return performance.now() * busyCores;
	};
	const run = async (job: number) => {
		started.push(job);
		most = Math.max(most, ++running);
		await sampled.promise;
		running--;
	};
	await runQueue([1, 2, 3, 4, 5, 6, 7, 8], run, { jobs, cores: 2, busy, sampleMs: 2 });
	assert.deepEqual({ started, running }, { started: [1, 2, 3, 4, 5, 6, 7, 8], running: 0 });
	return most;
}

test('a busy machine runs one job for each core', async () => {
	assert.equal(await mostAtOnce(100), 2);
});

test('while cores are idle, up to two more jobs run', async () => {
	assert.equal(await mostAtOnce(0), 4);
});

test('a given number of jobs is kept', async () => {
	assert.equal(await mostAtOnce(0, 1), 1);
	assert.equal(await mostAtOnce(100, 3), 3);
});
