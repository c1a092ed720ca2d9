import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import {
	firstState,
	holds,
	type JobEvent,
	type JobState,
	jobEvents,
	jobStates,
	nextState,
} from './job-life.ts';

const unstarted = 'retry>retrying replan>delayed inherit>retrying cancel>ended';
const outcomes =
	'complete>ended backOff>retrying reschedule>delayed fail>failed reject>rejected await>awaiting';

test('each state has these transitions, and no others', () => {
	const expected: Record<JobState, string> = {
		delayed: `${unstarted} fallDue>due`,
		retrying: `${unstarted} fallDue>due holdUp>behind`,
		due: `${unstarted} claim>running holdUp>behind`,
		behind: `${unstarted} admit>retrying`,
		running: `${outcomes} release>due`,
		awaiting: 'check>checking',
		checking: `${outcomes} release>awaiting`,
		failed: unstarted,
		rejected: `${unstarted} expire>ended`,
	};
	for (const state of jobStates) {
		const found = jobEvents.flatMap((event) => {
			const next = nextState(state, event);
			return next === undefined ? [] : [`${event}>${next}`];
		});
		assert.deepEqual(new Set(found), new Set(expected[state].split(' ')), state);
	}
});

test('a job that has a place in line keeps it when it is admitted, retried or inherits a run', () => {
	for (const event of ['admit', 'retry', 'inherit'] as const)
		assert.equal(nextState('behind', event, true), 'due');
});

test('a new job is delayed, due, or running in the instance that enqueues it', () => {
	const states = [firstState(false, false), firstState(true, false), firstState(true, true)];
	assert.deepEqual(states, ['delayed', 'due', 'running']);
});

test('on any path, only a claim takes a slot, and a job with a slot has its key and cannot be cancelled', async () => {
	const reached = new Set<string>();
	const steps = fc.array(fc.tuple(fc.constantFrom(...jobEvents), fc.boolean()), {
		minLength: 60,
		maxLength: 200,
	});
	const walk = (isDue: boolean, events: readonly (readonly [JobEvent, boolean])[]): void => {
		let state = firstState(isDue, false);
		for (const [event, hasPlace] of events) {
			const next = nextState(state, event, hasPlace);
			if (next === undefined) continue;
			reached.add(next);
			if (next === 'ended') {
				assert.equal(holds(state, 'slot'), event === 'complete');
				continue;
			}
			assert.equal(!holds(state, 'slot') && holds(next, 'slot'), event === 'claim');
			assert.equal(holds(next, 'worker'), event === 'claim' || event === 'check');
			assert.ok(!holds(next, 'slot') || holds(next, 'key'));
			// The work of a dead worker goes to another one before any later job of its key.
			if (event === 'release') assert.ok(holds(next, 'key'));
			state = next;
		}
	};
	await fc.assert(fc.property(fc.boolean(), steps, walk), { seed: 87, numRuns: 300 });
	assert.deepEqual(reached, new Set([...jobStates, 'ended']));
});

test('a job can complete from every state', () => {
	const canComplete = (state: JobState, seen: Set<string>): boolean => {
		if (nextState(state, 'complete') === 'ended') return true;
		seen.add(state);
		return jobEvents.some((event) => {
			const next = nextState(state, event);
			return next !== undefined && next !== 'ended' && !seen.has(next) && canComplete(next, seen);
		});
	};
	for (const state of jobStates) assert.ok(canComplete(state, new Set()), state);
});
