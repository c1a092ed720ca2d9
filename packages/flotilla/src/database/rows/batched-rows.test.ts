import assert from 'node:assert/strict';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { NodeSqliteConnection } from '../../node/sqlite-connection.ts';
import { StatementCache } from '../sqlite/statement-cache.ts';
import { sql } from '../statements/sql.ts';
import { rowSource } from './batched-rows.ts';

interface Row {
	readonly id: string;
	readonly amount?: number | undefined;
}

const source = rowSource<Row>({ id: 'text', amount: 'bigint' });

test('SQLite gets the same table for a few rows as for many: in order, with their types, and null for a missing value', () => {
	using database = new DatabaseSync(':memory:');
	const statements = new StatementCache(new NodeSqliteConnection(database));
	const all: readonly Row[] = [
		{ id: '9', amount: 2 ** 53 - 1 },
		{ id: `"?" '\\ 🚢` },
		{ id: '{"a":1}', amount: undefined },
		{ id: '', amount: -1 },
		{ id: 'null', amount: 0 },
	];
	for (let count = 0; count <= all.length; count++) {
		const rows = all.slice(0, count);
		const query = sql`select id, amount, typeof(amount) as type from ${source(rows, 'sqlite')}`;
		assert.deepEqual(
			statements.execute(query).rows.map((row) => ({ ...row })),
			rows.map(({ id, amount = null }) => ({
				id,
				amount,
				type: amount === null ? 'null' : 'integer',
			})),
		);
	}
});

test('batches of the same size are the same statement, and on PostgreSQL all are', () => {
	const stringsOf = (count: number, dialect: 'sqlite' | 'postgres') =>
		source(Array(count).fill({ id: 'a' }), dialect).strings;
	assert.equal(stringsOf(2, 'sqlite'), stringsOf(2, 'sqlite'));
	assert.equal(stringsOf(1, 'postgres'), stringsOf(100, 'postgres'));
});
