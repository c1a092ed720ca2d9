import assert from 'node:assert/strict';
import { test } from 'node:test';
import { databaseLimits } from '../limits.ts';
import { CommitDelay } from './commit-delay.ts';

test('groups of the usual size do not wait, nor do one or two callers', () => {
	assert.deepEqual(turnsOf([1, 2, 1, 16, 12, 16]), [0, 0, 0, 0, 0, 0]);
});

test('a small group after a large one waits for a bounded number of turns', () => {
	assert.deepEqual(turnsOf([16, 4, 16]), [0, databaseLimits.commitDelayTurns, 0]);
});

test('long turns end the wait sooner', () => {
	assert.deepEqual(turnsOf([16, 4, 4], databaseLimits.commitDelayMs / 2), [0, 2, 2]);
});

test('after the largest burst, a single caller waits only a few times', () => {
	assert.equal(turnsOf([256, ...Array(40).fill(1)]).filter((turns) => turns > 0).length, 7);
});

/** Returns the turns that each group waits, if nothing joins it. */
function turnsOf(sizes: readonly number[], turnMs = 0): readonly number[] {
	let nowMs = 0;
	const delay = new CommitDelay({ monotonicMs: () => nowMs });
	return sizes.map((size) => {
		let turns = 0;
		for (; delay.holds(size); turns++) nowMs += turnMs;
		delay.started(size);
		return turns;
	});
}
