import assert from 'node:assert/strict';
import { test } from 'node:test';
import { defaultLimits } from '../../limits.ts';
import { decide as decideWith, type Job, type Outcome } from './job.ts';

const failed = { error: 'Error: no route', isRefusal: false };

const decide = (job: Pick<Job, 'attempts' | 'retry'>, outcome: Outcome) =>
	decideWith(job, outcome, { limits: defaultLimits, random: Math.random });

test('a failed job runs again after 1 s, then after twice as long each time, at most an hour', () => {
	const pausesMs: number[] = [];
	for (let attempts = 0; ; attempts++) {
		const decision = decide({ attempts }, failed);
		assert.ok(decision.state !== 'ended');
		assert.equal(decision.error, failed.error);
		if (decision.state === 'parked') break;
		pausesMs.push(decision.pauseMs);
	}
	assert.deepEqual(pausesMs.slice(0, 5), [1_000, 2_000, 4_000, 8_000, 16_000]);
	assert.deepEqual(new Set(pausesMs.slice(12)), new Set([3_600_000]));
	assert.equal(pausesMs.length, defaultLimits.jobAttempts - 1);
});

test('an answer ends a job, and so does a refusal, which another call would only repeat', () => {
	assert.deepEqual(decide({ attempts: 3 }, 'answered'), { state: 'ended' });
	const refusal = { error: 'notFound {}', isRefusal: true };
	assert.equal(decide({ attempts: 0 }, refusal).state, 'refused');
});
