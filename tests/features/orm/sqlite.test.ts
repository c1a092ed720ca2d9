import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bindDrizzle } from '@flotilla/orm/drizzle';
import { bindKysely } from '@flotilla/orm/kysely';
import { CamelCasePlugin, type Kysely, sql } from 'kysely';
import { checkBeside, checkInside, type Nest } from './beside-nested.ts';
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

	const db = bindKysely<object>();
	const transact = (client: Kysely<object>, work: Parameters<Nest>[1]) =>
		client
			.transaction()
			.setIsolationLevel('serializable')
			.execute((inner) =>
				work((id) => sql`insert into authors (id, name) values (${id}, '')`.execute(inner)),
			);
	const nests: Readonly<Record<string, Nest>> = {
		'transaction()': (t, work) => transact(db(t).withPlugin(new CamelCasePlugin()), work),
		'transaction() of connection()': (t, work) =>
			db(t)
				.connection()
				.execute((client) => transact(client, work)),
		't.savepoint': (t, work) =>
			t.savepoint(() => work((id) => t.run`insert into authors (id, name) values (${id}, '')`)),
	};
	for (const [name, nest] of Object.entries(nests)) {
		await t.test(`${name} undoes the work inside it, and none beside it`, async () => {
			await checkInside(shop, kysely, nest);
			await checkBeside(shop, kysely, nest);
		});
	}

	await t.test('a loss does not count if the enclosing savepoint rolls back too', () =>
		shop.tx(async (t) => {
			const failing = async (): Promise<void> => {
				await t.query('select 1');
				throw new Error('on purpose');
			};
			const both = async (): Promise<void> => {
				await Promise.all([t.savepoint(failing), t.query('select 2')]);
			};
			await assert.rejects(t.savepoint(both), /on purpose/);
		}),
	);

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
