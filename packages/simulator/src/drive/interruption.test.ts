import assert from 'node:assert/strict';
import { test } from 'node:test';
import { testingKernel } from '../kernel/testing-kernel.ts';
import { drive } from './drive.ts';
import { threadCpuMs, uninterrupted } from './interruption.ts';

/** Drives one event, which runs outside of a process and so has the real functions. */
async function endOf(event: () => void, patience: number): Promise<string> {
	const kernel = testingKernel();
	kernel.after(1, undefined, 'event', '', event);
	return (await drive(kernel, () => false, { stuckAfterMs: 100, patience })).kind;
}

test('a run whose thread gets no processor is repeated, and has no failure', async () => {
	const ends: string[] = [];
	await uninterrupted(async (patience) => {
		const delayMs = ends.length === 0 ? Infinity : 0;
		const sleep = () => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, delayMs);
		ends.push(await endOf(sleep, patience));
		return ends.find((end) => end !== 'interrupted');
	});
	assert.deepEqual([...new Set(ends)], ['interrupted', 'idle']);
});

test('an event that exceeds its CPU time fails the run, even if it ends before the timeout', async () => {
	const compute = (): void => {
		for (const endMs = threadCpuMs() + 110; threadCpuMs() < endMs;);
	};
	assert.equal(await endOf(compute, 1_000), 'failed');
});

test('a run that is always interrupted has no verdict', async () => {
	await assert.rejects(
		uninterrupted(async () => undefined),
		/no verdict/,
	);
});
