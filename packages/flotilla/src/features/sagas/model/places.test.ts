import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sagaLimits } from '../limits.ts';
import { Places } from './places.ts';

const lane = { operation: 'trips@1/book', depth: 0 };

test('each command and depth has its own places', () => {
	const places = new Places(1);
	places.take({ ...lane, id: 'a' }, 0);
	assert.equal(places.room(lane, 0), 0);
	assert.equal(places.room({ ...lane, depth: 1 }, 0), 1);
	assert.equal(places.room({ ...lane, operation: 'trips@1/cancel' }, 0), 1);
	assert.equal(places.release({ ...lane, id: 'a' }), true);
	assert.equal(places.room(lane, 0), 1);
});

test('slow sagas give up their places, but only so many of them', () => {
	const places = new Places(2);
	let running = 0;
	for (let nowMs = 0; nowMs < 100 * sagaLimits.slowMs; nowMs += sagaLimits.slowMs) {
		const before = running;
		while (places.room(lane, nowMs) > 0) places.take({ ...lane, id: `${running++}` }, nowMs);
		assert.ok(running - before <= 2);
	}
	assert.equal(running, 2 * sagaLimits.slowFactor);
});
