import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pgTable } from 'drizzle-orm/pg-core';
import { sqliteTable } from 'drizzle-orm/sqlite-core';
import { bindDrizzle } from '../drizzle.ts';
import { bindDrizzle as bindOnSqlite } from '../drizzle-sqlite.ts';

test('a schema of the other dialect is rejected with the entry point that takes it', () => {
	assert.throws(
		() => bindDrizzle({ schema: { books: sqliteTable('books', {}) } }),
		/'books' is of another dialect.* import @flotilla\/orm\/drizzle-sqlite\.$/,
	);
	assert.throws(
		() => bindOnSqlite({ schema: { books: pgTable('books', {}) } }),
		/'books' is of another dialect.* import @flotilla\/orm\/drizzle\.$/,
	);
});

test('a cache is rejected', () => {
	assert.throws(() => bindDrizzle({ cache: {} } as never), /cache cannot be used/);
});

test('a client without a handle is rejected', () => {
	assert.throws(() => bindDrizzle()(undefined as never), /needs the handle of a transaction/);
});
