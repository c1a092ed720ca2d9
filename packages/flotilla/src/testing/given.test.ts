import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { DeclaredError } from '../contract/declared-error.ts';
import { aggregate } from '../features/event-sourcing/aggregate.ts';
import { given } from './given.ts';

const Seats = aggregate('seats', {
	state: z.number().max(3),
	initial: 3,
	events: { taken: z.object({ count: z.int() }) },
	evolve: { taken: (free, { count }) => free - count },
});
const taken = (count: number) => [{ taken: { count } }];
const take = (count: number) => (free: number) => {
	if (count > free) throw new DeclaredError('hall@1/take', 'soldOut', {});
	return taken(count);
};

test('a decision sees the given events, and the next one sees its events too', () => {
	const full = given(Seats, taken(1)).when(take(2)).thenEvents(taken(2));
	assert.equal(full.state, 0);
	full.when(take(1)).thenThrows('soldOut');
	full.when(take(1)).thenThrows(/failed with soldOut/);
});

test('other events, another error, no error, an invalid event and an invalid state fail', () => {
	const { when } = given(Seats);
	assert.throws(() => when(take(1)).thenEvents([]), /returned \[{"taken":{"count":1}}\], not \[\]/);
	assert.throws(() => when(take(4)).thenThrows('closed'), /threw .*soldOut.*, not closed/);
	assert.throws(() => when(take(1)).thenThrows('soldOut'), /did not throw soldOut/);
	assert.throws(() => when(take(0.5)).thenEvents(taken(0.5)), /seats\/taken is invalid: \/count/);
	assert.throws(() => when(take(-1)).thenEvents(taken(-1)), /state of seats is invalid/);
	// @ts-expect-error The aggregate has no such event.
	assert.throws(() => given(Seats, [{ freed: {} }]), /exactly one of: taken/);
});
