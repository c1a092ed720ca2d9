import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pgClient } from '@flotilla/orm/pg';
import { checkBeside } from './beside-nested.ts';
import { library as drizzle } from './drizzle-shelf.ts';
import { emptyDatabase, noPostgres as skip } from './empty-database.ts';
import { runBookshop } from './running-bookshop.ts';

test('the client for pg responds as pg does', { skip }, async () => {
	await using database = await emptyDatabase();
	await using shop = await runBookshop(drizzle, database.url);
	await database.outside.query(`insert into authors values ('a', 'Ada'), ('g', 'Grace')`);
	const values = [
		new Date(1e12),
		{ a: [1] },
		['x', null, '"'],
		Buffer.of(0, 255),
		2n ** 62n,
		true,
		undefined,
	];
	const statements = [
		{
			text: 'select $1::timestamptz a, $2::jsonb b, $3::text[] c, $4::bytea d, $5::int8 e, $6::bool f, $7::int g',
			values,
		},
		// Bytes are the value of whichever type the statement asks for, as when a file goes into a `text` column.
		{
			text: 'select $1::text a, $2::json b, $3::uuid c',
			values: [Buffer.from('ä'), Buffer.from('{"a":1}'), Buffer.alloc(16, 7)],
		},
		{
			text: `select 1 as id, 2 as id, 0.10 as price, interval '1 day' as wait`,
			rowMode: 'array' as const,
		},
		{ text: 'select 7 as n', types: { getTypeParser: () => (text: string) => `<${text}>` } },
		{ text: 'update authors set sold = 1' },
		{ text: `with one as (select 'a' as id) update authors set sold = 2 where id in (table one)` },
		{ text: `delete from authors where id = 'nobody' returning id` },
	];
	const essence = ({ command, rowCount, rows, fields }: Result) => ({
		command,
		rowCount,
		rows,
		fields: fields.map(({ name, dataTypeID }) => [name, dataTypeID]),
	});
	for (const statement of statements) {
		const found = await shop.tx(async (t) => essence(await pgClient(t).query(statement)));
		assert.deepEqual(found, essence(await database.outside.query(statement)), statement.text);
	}

	const twice = `insert into authors values ('a', 'Ada')`;
	const { code, constraint, detail, message } = await database.outside
		.query(twice)
		.catch((error) => error);
	await shop.tx((t) =>
		assert.rejects(
			t.savepoint(() => pgClient(t).query(twice)),
			{ code, constraint, detail, message },
		),
	);
});

test('work beside `begin` and `rollback` of the client for pg is kept or rejected', {
	skip,
}, async () => {
	await using database = await emptyDatabase();
	await using shop = await runBookshop(drizzle, database.url);
	for (const connects of [true, false]) {
		await checkBeside(shop, drizzle, async (t, work) => {
			const client = connects ? await pgClient(t).connect() : pgClient(t);
			await client.query('begin');
			try {
				await work((id) => client.query(`insert into authors values ($1, '')`, [id]));
				await client.query('commit');
			} catch (error) {
				await client.query('rollback');
				throw error;
			} finally {
				client.release();
			}
		});
	}
});

interface Result {
	readonly command: string;
	readonly rowCount: number | null;
	readonly rows: unknown[];
	readonly fields: readonly { name: string; dataTypeID: number }[];
}
