import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultLimits } from '../../../limits.ts';
import { decide as decideWith, type Job, type Outcome } from './job.ts';

const failed = { error: 'Error: no route', isRejected: false };

const decide = (job: Pick<Job, 'attempts' | 'retry'>, outcome: Outcome, random = 0) =>
	decideWith(job, outcome, { limits: defaultLimits, random: () => random });

test('a failed job runs again after 1 s, then after twice as long each time, at most an hour', () => {
	const delaysMs: number[] = [];
	for (let attempts = 0; ; attempts++) {
		const decision = decide({ attempts }, failed);
		assert.ok(decision.state !== 'ended');
		assert.equal(decision.error, failed.error);
		if (decision.state === 'failed') break;
		delaysMs.push(decision.delayMs);
	}
	assert.deepEqual(delaysMs.slice(0, 5), [1_000, 2_000, 4_000, 8_000, 16_000]);
	assert.deepEqual(new Set(delaysMs.slice(12)), new Set([3_600_000]));
	assert.equal(delaysMs.length, defaultLimits.jobAttempts - 1);
});

test('half of each delay is random', () => {
	const delays = [0, 0.5, 1].map((random) => decide({ attempts: 2 }, failed, random));
	assert.partialDeepStrictEqual(delays, [
		{ delayMs: 4_000 },
		{ delayMs: 3_000 },
		{ delayMs: 2_000 },
	]);
});

test('a result ends a job, and so does a declared error, which another call would only repeat', () => {
	assert.deepEqual(decide({ attempts: 3 }, 'completed'), { state: 'ended' });
	const rejection = { error: 'notFound {}', isRejected: true };
	assert.equal(decide({ attempts: 0 }, rejection).state, 'rejected');
});
