import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Decision } from './job.ts';
import { nextRun } from './schedule.ts';
import { timesOf } from './timing.ts';

const sweep = { id: 'every/sweep', next: timesOf({ everyMs: 10_000 }) };
const due = { dueMs: 20_000, idempotencyKey: 'every/sweep 20000' };
const failed = (delayMs: number): Decision => ({
	state: 'retrying',
	delayMs,
	attempts: 1,
	error: 'Error: no disk',
});

test('a schedule runs next at its next time, and the times in between are left out', () => {
	const next = { attempts: 0, error: '' };
	assert.deepEqual(nextRun(sweep, due, { state: 'ended' }, 21_000), {
		...next,
		dueMs: 30_000,
		idempotencyKey: 'flotilla:job:every/sweep 30000',
	});
	assert.equal(nextRun(sweep, due, { state: 'ended' }, 95_000).dueMs, 100_000);
	// The clock was set back during the run.
	assert.equal(nextRun(sweep, due, { state: 'ended' }, 5_000).dueMs, 30_000);
});

test('a failed run is tried again under its key, until the next one takes its place', () => {
	const again = nextRun(sweep, due, failed(2_000), 21_000);
	assert.deepEqual([again.dueMs, again.idempotencyKey], [23_000, due.idempotencyKey]);
	const next = nextRun(sweep, due, failed(16_000), 21_000);
	assert.deepEqual([next.dueMs, next.idempotencyKey], [30_000, 'flotilla:job:every/sweep 30000']);
	assert.deepEqual([next.attempts, next.error], [0, 'Error: no disk']);
});
