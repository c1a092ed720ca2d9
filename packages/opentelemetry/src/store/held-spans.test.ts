import assert from 'node:assert/strict';
import { test } from 'node:test';
import { limits } from '../limits.ts';
import { HeldSpans, keyOf } from './held-spans.ts';
import { batchOf, times } from './testing-store.ts';

test('the oldest spans go when the ring is full, and the others are still found', () => {
	const held = new HeldSpans();
	const count = limits.heldSpans / 4;
	const arrivals = times(6, (round) => ({
		shapes: batchOf([{ trace: 1 }]).spans.shapes,
		instance: 'one',
		atMs: 0,
		shapeOf: new Uint32Array(count),
		ids: new Int32Array(count * 9).map((_, at) => round * count * 9 + at),
		times: new Float64Array(count * 2),
	}));
	for (const spans of arrivals) held.add(spans);
	for (const index of [0, count - 1]) {
		const found = arrivals.map((spans) =>
			held
				.find('trace', keyOf(spans, index, 'trace'))
				.some((one) => one.spans === spans && one.index === index),
		);
		assert.deepEqual(found, [false, false, true, true, true, true]);
	}
});
