import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backoffMs } from './backoff.ts';

test('the delay doubles up to its maximum', () => {
	const delays = [1, 2, 3, 4, 1e6].map((failures) => backoffMs(failures, 100, 500));
	assert.deepEqual(delays, [100, 200, 400, 500, 500]);
	assert.equal(backoffMs(1e6, 0, 500), 0);
});
