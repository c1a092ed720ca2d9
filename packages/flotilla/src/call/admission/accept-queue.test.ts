import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../testing-manual-clock.ts';
import { AcceptQueue } from './accept-queue.ts';
import { admissionLimits } from './limits.ts';

/** Runs 50 turns of work, with connections of 1 ms between them. Returns the length of each hold. */
function holdsBetween(workMs: number, connections: number): number[] {
	let keepsHolding = (): boolean => false;
	const holdDeferred = (given: () => boolean): void => {
		keepsHolding = given;
	};
	const clock = Object.assign(new ManualClock(), { holdDeferred });
	const queue = new AcceptQueue(clock);
	// The pacer is held too, so its turn includes the previous hold.
	const turnBeganMs = clock.monotonicMs();
	return Array.from({ length: 50 }, () => {
		queue.accepted(turnBeganMs);
		clock.advance(workMs);
		let heldMs = 0;
		for (; keepsHolding(); heldMs++) {
			clock.advance(1);
			if (heldMs < connections) queue.accepted(turnBeganMs);
		}
		return heldMs;
	});
}

test('a flood of connections gets as much time as the work, and no more as it continues', () => {
	assert.deepEqual(new Set(holdsBetween(30, Infinity)), new Set([30]));
	assert.deepEqual(new Set(holdsBetween(900, Infinity)), new Set([admissionLimits.acceptFirstMs]));
});

test('a hold ends with the first turn that brings no connection', () => {
	assert.deepEqual(new Set(holdsBetween(30, 3)), new Set([4]));
});
