import assert from 'node:assert/strict';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { z } from 'zod';
import { UsedColumns } from './used-columns.ts';

const Item = z.object({ id: z.string(), onHand: z.int().optional() });
const stored = { id: 'a', on_hand: 3 };

test('a column is used once its field is read in any row, or copied', () => {
	const rows = [
		{ id: 'a', onHand: 3 },
		{ id: 'b', onHand: 4 },
	] as const;
	const used = UsedColumns.watch(Item, rows);
	assert.deepEqual(used?.valuesOf(stored), []);
	assert.equal(rows[1].onHand, 4);
	assert.deepEqual(used?.valuesOf(stored), [3]);
	assert.deepEqual(structuredClone(rows[0]), { id: 'a', onHand: 3 });
	assert.deepEqual(used?.valuesOf(stored), ['a', 3]);
});

test('an optional field that is absent counts as used', () => {
	const used = UsedColumns.watch(Item, { id: 'a' });
	assert.deepEqual(used?.valuesOf(stored), [3]);
});

test('a transformation may use any column', () => {
	const schema = Item.transform(({ onHand }) => ({ id: String(onHand) }));
	assert.equal(UsedColumns.watch(schema, { id: '3' }), undefined);
});

test('a watched row prints, changes and freezes like a plain one', () => {
	const row = { id: 'a' };
	UsedColumns.watch(Item, row);
	row.id = 'b';
	assert.equal(inspect(row), "{ id: 'b' }");
	assert.throws(() => Object.assign(Object.freeze(row), { id: 'c' }), TypeError);
});

test('only plain rows are watched', () => {
	for (const row of [undefined, [], 3, new Map(), Object.freeze({ id: 'a' })])
		assert.equal(UsedColumns.watch(Item, row), undefined);
});
