import assert from 'node:assert/strict';
import { test } from 'node:test';
import { contract } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { z } from 'zod';
import { droppedFieldsOf, withoutDroppedFields } from './dropped-fields.ts';

function operationWith(item: z.ZodType): Operation {
	const input = z.object({ items: z.array(item) });
	const { operations } = contract('shop', { version: 1, commands: { add: { input } } });
	return [...operations.values()][0] as Operation;
}

const Item = z.object({ sku: z.string().optional() });
const input = { items: [{ sku: 'a' }, { code: 'b' }], note: 'c' };

test('fields that a schema strips are found at any depth, and removed from a copy', () => {
	const operation = operationWith(Item);
	assert.deepEqual(droppedFieldsOf(operation, input), [['items', '1', 'code'], ['note']]);
	assert.deepEqual(withoutDroppedFields(operation, input), { items: [{ sku: 'a' }, {}] });
	assert.deepEqual(input.items[1], { code: 'b' });
});

test('an undeclared field that a schema keeps or converts is not dropped', () => {
	const renaming = z.preprocess((item) => ({ sku: Object(item).code, ...Object(item) }), Item);
	for (const item of [Item.loose(), Item.and(z.looseObject({})), renaming])
		assert.deepEqual(droppedFieldsOf(operationWith(item), input), [['note']]);
});
