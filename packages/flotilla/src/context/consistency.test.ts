import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Seen } from './consistency.ts';

test('a session keeps the newest position of each database, in whatever order responses arrive', () => {
	const seen = new Seen();
	for (const text of ['v1 orders=9', 'v1 orders=7 users=3', 'v1']) assert.ok(seen.merge(text));
	assert.equal(seen.text, 'v1 orders=9 users=3');
	assert.deepEqual(
		['orders', 'constructor'].map((name) => seen.positionIn(name)),
		[9, 0],
	);
});

test('a malformed text changes nothing', () => {
	const seen = new Seen();
	for (const text of [
		'',
		'v2 a=1',
		'v1 a=1 b',
		'v1 a=-1',
		'v1 a=1e3',
		`v1 a=${2 ** 53}`,
		'v1 a=1\n',
	]) {
		assert.equal(seen.merge(text), false, text);
	}
	assert.equal(seen.text, 'v1');
});
