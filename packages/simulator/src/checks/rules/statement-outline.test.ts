import assert from 'node:assert/strict';
import { test } from 'node:test';
import { outlineOf } from './statement-outline.ts';

test('an outline has the calls of a statement, with or without a semicolon', () => {
	const chain = "db(t) // (\n\t.update(rows)\n\t.set({ note: ');' })";
	for (const end of [';', '\nnext()', ' }'])
		assert.equal(outlineOf(chain + end, 'check(); // and,\n'), 'db().update().set()');
});

test('a part of an expression has none', () => {
	for (const before of ['const query =', 'Promise.all([', '[first,', '(t) =>', 'isNew ?', 'await'])
		assert.equal(outlineOf('db(t).update(rows);', `${before}\n`), undefined, before);
	assert.equal(outlineOf('db(t).update(rows));', ''), undefined);
});
