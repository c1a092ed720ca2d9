import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { StallWatch } from './stall-watch.ts';

function watched() {
	const clock = new ManualClock();
	const counts = { pings: 0, stalls: 0 };
	const watch = new StallWatch(clock, () => counts.pings++);
	const stop = watch.watch(250, (found) => {
		if (found === 'stalled') counts.stalls++;
	});
	const check = (times: number): void => {
		for (let count = 0; count < times; count++) clock.advance(250);
	};
	return { counts, watch, stop, check };
}

test('an instance that ignores a ping is stalled until it sends something', () => {
	const { counts, watch, check } = watched();
	check(2);
	assert.deepEqual([watch.isStalled, counts], [false, { pings: 1, stalls: 0 }]);
	check(2);
	assert.deepEqual([watch.isStalled, counts], [true, { pings: 1, stalls: 2 }]);
	watch.heard();
	assert.equal(watch.isStalled, false);
});

test('an instance that responds to pings is never stalled, however long its calls take', () => {
	const { counts, watch, check } = watched();
	for (let round = 0; round < 100; round++) {
		watch.heard();
		check(2);
	}
	assert.deepEqual(counts, { pings: 101, stalls: 0 });
});

test('the verdict follows even if the call has ended, and then the pings stop', () => {
	const { counts, watch, stop, check } = watched();
	stop();
	check(3);
	assert.equal(watch.isStalled, true);
	watch.heard();
	check(100);
	assert.deepEqual([watch.isStalled, counts], [false, { pings: 1, stalls: 0 }]);
});
