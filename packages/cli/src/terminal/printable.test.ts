import assert from 'node:assert/strict';
import { test } from 'node:test';
import { printable } from './printable.ts';

test('text of strangers can neither steer the terminal nor reverse a line', () => {
	assert.equal(printable('ä\u001b[2J\u202eb\u2067'), 'ä\\u001b[2J\\u202eb\\u2067');
});
