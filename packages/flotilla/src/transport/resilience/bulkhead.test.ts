import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Bulkhead } from './bulkhead.ts';

test('calls beyond the bound are rejected, and background calls beyond half of it', () => {
	const bulkhead = new Bulkhead(4);
	assert.deepEqual(
		[1, 2, 3].map(() => bulkhead.enter('background')),
		[true, true, false],
	);
	assert.deepEqual(
		[1, 2, 3].map(() => bulkhead.enter('normal')),
		[true, true, false],
	);
	bulkhead.leave();
	assert.ok(!bulkhead.enter('background'));
	assert.ok(bulkhead.enter('normal'));
});
