import assert from 'node:assert/strict';
import { test } from 'node:test';
import { differenceText } from './difference.ts';

const linesOf = (actual: unknown, expected: unknown) =>
	differenceText({ message: 'unequal', actual, expected }).split('\n').slice(1);

test('of two long lists it shows the items that only one has, also a duplicate', () => {
	const rows = Array.from({ length: 500 }, (_, id) => ({ id }));
	assert.deepEqual(linesOf([...rows, { id: 7 }], [...rows, { id: 500 }]), [
		'only in actual:   { id: 7 }',
		'only in expected: { id: 500 }',
	]);
	assert.equal(linesOf(rows, []).at(-1), 'and 497 more');
});

test('lists that differ only in their order are shown whole', () => {
	assert.deepEqual(linesOf([1, 2], [2, 1]), ['actual:   [ 1, 2 ]', 'expected: [ 2, 1 ]']);
});

test('long values keep the place where they differ, and show that they were cut', () => {
	const [before, after] = ['x'.repeat(3_000), 'y'.repeat(3_000)];
	const [actual = '', expected = ''] = linesOf(`${before}old${after}`, `${before}new${after}`);
	assert.match(actual, /^actual: +…x+oldy+…$/);
	assert.match(expected, /^expected: …x+newy+…$/);
});

test('long objects show their difference whatever the order of their keys', () => {
	const [body, notes] = ['x'.repeat(1_500), 'y'.repeat(1_500)];
	const [actual, expected] = [
		{ body, notes, status: 'OLD' },
		{ notes, body, status: 'NEW' },
	];
	const shapes = [
		(row: object) => row,
		(row: object) => ({ row }),
		(row: object) => new Map(Object.entries(row)),
	];
	for (const shape of shapes)
		assert.match(linesOf(shape(actual), shape(expected)).join(), /OLD.*NEW/s);
});

test('a deeply nested difference shows', () => {
	const shape = (status: string) => ({ orders: [{ lines: [{ item: { stock: { status } } }] }] });
	assert.match(linesOf(shape('OLD'), shape('NEW')).join(), /OLD.*NEW/s);
});

test('the difference also shows in long rows, very long strings and long nested lists', () => {
	const shapes = [
		(status: string) => [{ body: 'x'.repeat(1_500), status }],
		(status: string) => 'x'.repeat(12_000) + status,
		(status: string) => ({ ids: [...Array(150).fill('a'), status] }),
		// An item of another length changes the columns of all lines.
		(status: string) => ({ ids: [...Array(900).fill('a'), status.replace('NEW', 'NEWER')] }),
	];
	for (const shape of shapes) assert.match(linesOf(shape('OLD'), shape('NEW')).join(), /OLD.*NEW/s);
});
