import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bindDrizzle } from '@flotilla/orm/drizzle';
import { bindKysely } from '@flotilla/orm/kysely';
import { library as drizzle } from './drizzle-sqlite-shelf.ts';
import { library as kysely } from './kysely-shelf.ts';
import { librarySuite } from './library-suite.ts';
import { runBookshop } from './running-bookshop.ts';

test('Drizzle on SQLite', async (t) => {
	await using shop = await runBookshop(drizzle);
	await librarySuite(t, shop, drizzle);

	await t.test('a client for PostgreSQL is rejected', () =>
		shop.tx((t) => {
			assert.throws(() => bindDrizzle()(t), /SQL for PostgreSQL, but this service runs on SQLite/);
		}),
	);
});

test('Kysely on SQLite', async (t) => {
	await using shop = await runBookshop(kysely);
	await librarySuite(t, shop, kysely);

	await t.test('each of two concurrent inserts gets the id of its row', async () => {
		const db = bindKysely<{ authors: { rowid: number; id: string; name: string } }>();
		const results = await shop.tx((t) =>
			Promise.all(
				[700, 900].map((rowid) =>
					db(t)
						.insertInto('authors')
						.values({ rowid, id: `r${rowid}`, name: '' })
						.executeTakeFirst(),
				),
			),
		);
		assert.deepEqual(
			results.map(({ insertId }) => insertId),
			[700n, 900n],
		);
	});

	await t.test('an upsert never gets the id of another row', async () => {
		const db = bindKysely<{ authors: { id: string; name: string } }>();
		const { insertId } = await shop.tx((t) =>
			db(t)
				.insertInto('authors')
				.values({ id: 'r700', name: '' })
				.onConflict((conflict) => conflict.column('id').doUpdateSet({ name: 'Ada' }))
				.executeTakeFirstOrThrow(),
		);
		assert.equal(insertId, undefined);
	});
});
