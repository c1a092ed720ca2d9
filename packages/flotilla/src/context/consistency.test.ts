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

test('a position covers a use without one only when no concurrent call can record the same time', () => {
	const seen = new Seen();
	seen.advanceUnplaced('orders', 100_000);
	seen.place('orders', 7, 119_999);
	assert.deepEqual([seen.isUnplaced('orders'), seen.isUnplaced('users')], [true, false]);
	const concurrent = Seen.parse(seen.text) as Seen;
	seen.place('orders', 8, 120_000);
	assert.equal(seen.isUnplaced('orders'), false);

	const later = Seen.parse(seen.text) as Seen;
	later.advanceUnplaced('orders', 0);
	assert.ok(later.isUnplaced('orders'), 'a clock that is far behind');
	concurrent.advanceUnplaced('orders', 110_000);
	seen.merge(concurrent.text);
	assert.ok(seen.isUnplaced('orders'));
});
