import assert from 'node:assert/strict';
import { test } from 'node:test';
import { DeclaredError } from '../../../contract/declared-error.ts';
import { defaultLimits } from '../../../limits.ts';
import { readValue, storedValue } from './stored-value.ts';

test('a step gets back after a crash exactly what it returned', () => {
	const declined = new DeclaredError('purses@1/charge', 'declined', { left: 3 });
	for (const value of [
		undefined,
		null,
		0,
		'text',
		[1, { a: true }],
		{ ok: false, error: declined },
	]) {
		assert.deepEqual(readValue(storedValue(value, defaultLimits)), value);
	}
});

test('a result that JSON would change is rejected', () => {
	const rejected = [
		new Date(0),
		{ at: new Date(0) },
		[Number.NaN],
		{ run: () => {} },
		new Map(),
		'a\0b',
	];
	for (const value of rejected) assert.throws(() => storedValue(value, defaultLimits), TypeError);
	assert.throws(
		() => storedValue({ at: new Date(0) }, defaultLimits),
		/'at' is an instance of Date/,
	);
	storedValue('x'.repeat(defaultLimits.sagaValueLength - 2), defaultLimits);
	assert.throws(
		() => storedValue('x'.repeat(defaultLimits.sagaValueLength - 1), defaultLimits),
		/262144/,
	);
});
