import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Scalar } from '../entity.ts';
import { IdUses } from './id-uses.ts';

/** @param calls For each call, the ids that it has used, each with the field that had it. */
function comeFromOwner(...calls: readonly (readonly [Scalar, string?])[][]): boolean {
	const uses = new IdUses();
	for (const call of calls) for (const [id, field] of call) uses.add(call, field, id);
	return uses.comeFrom('owner');
}

test('one string shows the field of an id, but it takes two numbers', () => {
	assert.equal(comeFromOwner([['ada', 'owner']]), true);
	assert.equal(comeFromOwner([[1, 'owner']], [[1, 'owner']]), false);
	assert.equal(comeFromOwner([[1, 'owner']], [[2, 'owner']]), true);
});

test('an amount that sometimes equals the id is not its field', () => {
	assert.equal(comeFromOwner([[3]], [[1, 'owner']], [[1]], [[2, 'owner']]), false);
});

test('a call may also use other ids in the column', () => {
	const call = (id: number): (readonly [Scalar, string?])[] => [[id, 'owner'], [7], [8, 'heir']];
	assert.equal(comeFromOwner(call(1), call(2)), true);
});
