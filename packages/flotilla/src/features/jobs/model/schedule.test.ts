import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Decision } from './job.ts';
import { isSkipped, keyOfRun, nextRun } from './schedule.ts';
import { timesOf } from './timing.ts';

const sweep = { id: 'every/sweep', next: timesOf({ everyMs: 10_000 }) };
const origin = { kind: 'schedule', atMs: 20_000 } as const;
const due = { dueMs: 20_000, idempotencyKey: 'every/sweep 20000', origin };
const at = (nowMs: number) => ({ nowMs, missedRuns: 3 });
const failed = (delayMs: number): Decision => ({
	state: 'retrying',
	delayMs,
	attempts: 1,
	error: 'Error: no disk',
});

test('a schedule runs next at its next time, and the times in between are left out', () => {
	const next = { attempts: 0, error: '' };
	assert.deepEqual(nextRun(sweep, due, { state: 'ended' }, at(21_000)), {
		...next,
		dueMs: 30_000,
		runMs: 30_000,
		idempotencyKey: 'flotilla:job:every/sweep 30000',
	});
	assert.equal(nextRun(sweep, due, { state: 'ended' }, at(95_000)).dueMs, 100_000);
	// The clock was set back during the run.
	assert.equal(nextRun(sweep, due, { state: 'ended' }, at(5_000)).dueMs, 30_000);
});

test('a failed run is tried again under its key, until the next one takes its place', () => {
	const again = nextRun(sweep, due, failed(2_000), at(21_000));
	assert.deepEqual([again.dueMs, again.idempotencyKey], [23_000, due.idempotencyKey]);
	const next = nextRun(sweep, due, failed(16_000), at(21_000));
	assert.deepEqual([next.dueMs, next.idempotencyKey], [30_000, 'flotilla:job:every/sweep 30000']);
	assert.deepEqual([next.attempts, next.error], [0, 'Error: no disk']);
});

test("with `missed: 'all'` each time gets its run and its retries, up to a limit", () => {
	const all = { ...sweep, missed: 'all' } as const;
	const job = { dueMs: 20_000, idempotencyKey: keyOfRun(sweep.id, 20_000), origin };
	const nextAt = (nowMs: number) => nextRun(all, job, { state: 'ended' }, at(nowMs)).dueMs;
	assert.deepEqual([21_000, 45_000, 59_999, 60_000].map(nextAt), [30_000, 30_000, 30_000, 40_000]);
	assert.equal(nextAt(1e12), 1e12 - 20_000);
	assert.equal(nextRun(all, job, failed(16_000), at(21_000)).idempotencyKey, job.idempotencyKey);
});

test("`missed: 'skip'` leaves out a run that was found late, unless it may have begun", () => {
	const daily = { next: timesOf({ everyMs: 86_400_000 }), missed: 'skip' } as const;
	const run = { dueMs: 86_400_000, place: 86_460_000, attempts: 0, takeovers: 0 };
	assert.ok(isSkipped(daily, run));
	assert.ok(isSkipped({ ...sweep, missed: 'skip' }, { ...run, place: 86_410_000 }));
	for (const other of [{ place: 86_459_999 }, { attempts: 1 }, { takeovers: 1 }, { dueMs: 0 }]) {
		assert.ok(!isSkipped(daily, { ...run, ...other }), JSON.stringify(other));
	}
	assert.ok(!isSkipped({ ...daily, missed: 'one' }, run));
});
