import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Allowance } from './allowance.ts';

test('an address gets half, all get the whole, and a returned amount is free again', () => {
	const allowance = new Allowance(10);
	assert.deepEqual(
		[
			allowance.take('a', 5),
			allowance.take('a', 1),
			allowance.take('b', 5),
			allowance.take('c', 1),
		],
		[true, false, true, false],
	);
	allowance.give('a', 2);
	assert.deepEqual([allowance.take('c', 3), allowance.take('a', 2)], [false, true]);
});
