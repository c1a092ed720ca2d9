import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Sample } from '../load/steady-load.ts';
import { outcomeOf } from './outcome.ts';
import { picture, verdict } from './picture.ts';

/** Ten requests a second for ten seconds, each completed within 5 ms unless `change` says otherwise. */
function samplesWith(change: (atMs: number) => Partial<Sample>): readonly Sample[] {
	return Array.from({ length: 100 }, (_, index) => {
		const atMs = index * 100;
		return { atMs, tookMs: 5, failure: undefined, ...change(atMs) };
	});
}

const times = { beganMs: 3_000, endedMs: 6_000 };

test('a fleet has recovered when its last failed or slow request is over', () => {
	const samples = samplesWith((atMs) => {
		if (atMs === 3_100) return { failure: 'FLOTILLA_UNAVAILABLE' };
		return atMs === 3_500 ? { tookMs: 700 } : {};
	});
	const outcome = outcomeOf(samples, times);
	assert.equal(outcome.recoveredMs, 1_200);
	assert.deepEqual(outcome.failures, { FLOTILLA_UNAVAILABLE: 1 });
	assert.deepEqual(outcome.phases, [
		{ phase: 'before', requests: 30, failed: 0, p50Ms: 5, p99Ms: 5, longestMs: 5 },
		{ phase: 'during', requests: 30, failed: 1, p50Ms: 5, p99Ms: 700, longestMs: 700 },
		{ phase: 'after', requests: 40, failed: 0, p50Ms: 5, p99Ms: 5, longestMs: 5 },
	]);
	assert.equal(
		verdict(outcome),
		'Failed calls: 1 FLOTILLA_UNAVAILABLE. Slow calls: 1. The fleet recovered after 1,200 ms.',
	);
	assert.match(picture(samples, times.beganMs), /^ {3}0 s {2}█{40} 700 ms, 1 failed$/m);
});

test('a request that was in flight when the fault began is part of it', () => {
	const samples = samplesWith((atMs) => (atMs === 2_900 ? { failure: 'ECONNRESET' } : {}));
	const { phases, recoveredMs } = outcomeOf(samples, { ...times, beganMs: 2_901 });
	assert.equal(recoveredMs, 4);
	assert.deepEqual(
		phases.map(({ failed }) => failed),
		[0, 1, 0],
	);
});

test('a fleet whose requests fail until the end has not recovered', () => {
	const samples = samplesWith((atMs) => (atMs >= 3_000 ? { failure: 'ECONNREFUSED' } : {}));
	const { phases, recoveredMs } = outcomeOf(samples, times);
	assert.equal(recoveredMs, null);
	assert.deepEqual(
		phases.map(({ requests }) => requests),
		[30, 30, 40],
	);
	assert.equal(phases[1]?.p99Ms, null);
});

test('a fault that nobody notices takes no time to recover from', () => {
	assert.equal(
		outcomeOf(
			samplesWith(() => ({})),
			times,
		).recoveredMs,
		0,
	);
});
