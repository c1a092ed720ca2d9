import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LoopDelays } from './loop-delays.ts';

test('an idle process samples once a second, and a busy one often enough to see its delays', () => {
	let [nowMs, idleMs] = [0, 0];
	let next = { delayMs: 0, callback: () => {} };
	const delays = new LoopDelays({
		monotonicMs: () => nowMs,
		idleMs: () => idleMs,
		setTimer: (delayMs, callback) => {
			next = { delayMs, callback };
			return { keepAlive: () => {}, cancel: () => {} };
		},
	});
	/** Returns the number of samples. The loop works for `lateMs` before each. */
	const run = (seconds: number, lateMs: number): number => {
		let samples = 0;
		for (const endMs = nowMs + seconds * 1_000; nowMs < endMs; samples++) {
			idleMs += next.delayMs;
			nowMs += next.delayMs + lateMs;
			next.callback();
		}
		return samples;
	};
	assert.equal(run(20, 0), 20);
	assert.equal(Math.round(delays.takeP99Ms()), 0);
	run(1, 300);
	assert.equal(Math.round(delays.takeP99Ms()), 300);
	assert.equal(run(2, 50), 20);
	assert.equal(Math.round(delays.takeP99Ms()), 50);
	run(4, 0);
	assert.equal(run(20, 0), 20);
});
