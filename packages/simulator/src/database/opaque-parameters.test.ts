import assert from 'node:assert/strict';
import { constants, DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { withOpaqueParameters } from './opaque-parameters.ts';

test('a statement with opaque parameters has the same rows, and is compiled once', () => {
	using database = new DatabaseSync(':memory:');
	database.exec(`
		pragma case_sensitive_like = on;
		create table names (name text primary key);
		insert into names values ('a1'), ('a2'), ('a3'), ('b1')`);
	let compilations = 0;
	database.setAuthorizer((action) => {
		if (action === constants.SQLITE_SELECT) compilations++;
		return constants.SQLITE_OK;
	});
	const runThrice = (sql: string) => {
		compilations = 0;
		const statement = database.prepare(sql);
		return { rows: ['a%', 'b%', '%1'].map((pattern) => statement.all(pattern, 1)), compilations };
	};
	const sql = `
		select name, 'like ?' as "limit ?" -- it's a comment
		from names where name LIKE ? order by name limit ? * 2`;
	const [usual, opaque] = [runThrice(sql), runThrice(withOpaqueParameters(sql))];
	assert.deepEqual(opaque.rows, usual.rows);
	assert.deepEqual([usual.compilations, opaque.compilations], [4, 1]);
});
