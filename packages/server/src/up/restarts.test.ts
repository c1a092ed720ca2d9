import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Restarts } from './restarts.ts';

test('delays grow, and the tenth exit within a minute is the last', () => {
	const restarts = new Restarts();
	let nowMs = 0;
	const delays: (number | undefined)[] = [];
	do {
		delays.push(restarts.ended(nowMs));
		nowMs += delays.at(-1) ?? 0;
	} while (delays.at(-1) !== undefined);
	assert.deepEqual(delays, [100, 200, 400, 800, 1_600, 3_200, 6_400, 10_000, 10_000, undefined]);
});

test('a process that lived for a minute starts again at once', () => {
	const restarts = new Restarts();
	for (let nowMs = 0; nowMs < 3_600_000; nowMs += 60_000) assert.equal(restarts.ended(nowMs), 100);
});
