import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { compiledForBinding } from './sqlite-parameters.ts';

test('a statement gives the same rows and columns as with the numbers of its parameters', async () => {
	using database = new DatabaseSync(':memory:');
	const counting = Array.from({ length: 40 }, (_, index) => index + 1);
	const numbers = fc.oneof(fc.constant(counting), fc.shuffledSubarray(counting, { minLength: 40 }));
	const before = fc.constantFrom('', `'é ?32' || `, '/* ?1 */ ', '-- ?32\n', '?1 + ');
	const property = fc.property(numbers, before, fc.boolean(), (numbers, before, hasAliases) => {
		const columns = numbers.map((one) => `${before}?${one} ${hasAliases ? `as c${one}` : ''}`);
		const sql = `select * from (select ${columns.join()})`;
		const rows = compiledForBinding(database, sql).all(...counting);
		assert.deepEqual(rows, database.prepare(sql).all(...counting));
	});
	await fc.assert(property, { seed: 1 });
});
