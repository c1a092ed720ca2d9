import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sql } from 'flotilla';
import { assignedValue, conditionHas } from './assignments.ts';

test('an assigned value is a parameter or a literal, and never that of the condition', () => {
	const statement = sql`update t set a = ${'x'}, "b" = 'Y', c = FALSE, d = 1 + d, e = 7 where b = 'z' and d = 2`;
	const values = [...'abcde'].map((column) => assignedValue({ statement }, column));
	assert.deepEqual(values, ['x', 'Y', false, undefined, 7]);
});

test('an upsert assigns the inserted value only through `excluded`', () => {
	const statement = sql`insert into t (id, a, b, c) values (${1}, ${2}, ${3}, ${4})
		on conflict (id) do update set a = excluded.a, b = t.b + excluded.b, c = 'again' returning *`;
	const values = [...'abc'].map((column) => assignedValue({ statement }, column));
	assert.deepEqual(values, [2, undefined, 'again']);
});

test('a condition has its literals and parameters, but not the assigned ones', () => {
	const statement = sql`update t set a = 'w', b = ${'x'} where a in ('y', ${'z'})`;
	assert.deepEqual(
		[...'wxyz'].filter((text) => conditionHas({ statement }, text)),
		['y', 'z'],
	);
});
