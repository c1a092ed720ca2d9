import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GroupClock } from './group-clock.ts';
import { replicationLimits } from './limits.ts';

test('the clock of a group approaches a wall clock that has jumped by 1 %', () => {
	let [wallMs, monotonicMs] = [100_000, 0];
	const clock = new GroupClock({ wallMs: () => wallMs, monotonicMs: () => monotonicMs });
	[wallMs, monotonicMs] = [0, 1_000];
	assert.equal(clock.nowMs(), 100_990);
	[wallMs, monotonicMs] = [900_000, 2_000];
	assert.equal(clock.nowMs(), 102_000);
});

test('only the first time of a leader sets the clock back, and no entry advances it by over a day', () => {
	const clock = new GroupClock({ wallMs: () => 100_000, monotonicMs: () => 0 });
	clock.follow(500);
	clock.follow(400);
	clock.witness(300);
	clock.witness(501 + replicationLimits.clockJumpMs);
	assert.equal(clock.nowMs(), 500);
	clock.witness(500 + replicationLimits.clockJumpMs);
	assert.equal(clock.nowMs(), 500 + replicationLimits.clockJumpMs);
});
