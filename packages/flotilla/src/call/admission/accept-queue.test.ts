import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../testing-manual-clock.ts';
import { AcceptQueue } from './accept-queue.ts';
import { admissionLimits } from './limits.ts';

/**
 * Runs 50 turns of work, with connections of 1 ms between them. Returns the turns of each hold.
 *
 * @param unheldMs The work in each turn of a hold that follows a response from the network, which no hold can delay.
 */
function holdsBetween(
	workMs: number,
	connections: number,
	unheldMs = (_turn: number): number => 0,
): number[] {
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
		let turns = 0;
		for (; keepsHolding(); turns++) {
			clock.advance(1 + unheldMs(turns));
			if (turns < connections) queue.accepted(turnBeganMs);
		}
		return turns;
	});
}

test('a flood of connections gets as much time as the work, and no more as it continues', () => {
	assert.deepEqual(new Set(holdsBetween(30, Infinity)), new Set([30]));
	assert.deepEqual(new Set(holdsBetween(900, Infinity)), new Set([admissionLimits.acceptFirstMs]));
});

test('a hold ends with the first turn that brings no connection', () => {
	assert.deepEqual(new Set(holdsBetween(30, 3)), new Set([4]));
});

test('work that follows responses from the network earns as many connections as deferred work', () => {
	for (const workMs of [20, 64, 900]) {
		const [deferred = 0] = holdsBetween(workMs, Infinity);
		for (const responseTurn of [0, 1, 4]) {
			const holds = holdsBetween(0, Infinity, (turn) => (turn === responseTurn ? workMs : 0));
			assert.ok(Math.min(...holds) >= deferred, `${holds} after ${workMs} ms, not ${deferred}`);
		}
	}
});

test('work that never pauses cannot prolong a hold without bound', () => {
	const holds = holdsBetween(0, Infinity, () => 49);
	assert.deepEqual(new Set(holds), new Set([admissionLimits.unheldWorkMs / 50 + 1]));
});
