import assert from 'node:assert/strict';
import { app, contract, type Migration, service } from 'flotilla';
import { type Database, type Databases, nodeHost } from 'flotilla/engine';
import { type Fleet, run } from 'flotilla/run';
import type { EngineUnderTest, Register } from './engine-under-test.ts';

const Shelf = contract('shelf', { version: 1 });
const Other = contract('other', { version: 1 });

const books = { name: '0001-books', sql: 'create table books (title text primary key)' };
const pages = { name: '0002-pages', sql: 'alter table books add column pages bigint' };
const moby = { name: '0003-moby', sql: "insert into books values ('Moby Dick', 635)" };

/** Tests migrations. */
export function migrations(scenario: Register): void {
	applied(scenario);
	changed(scenario);
	older(scenario);
	rejected(scenario);
}

function applied(scenario: Register): void {
	scenario('migrations run in order and once, and later ones may be added', async (engine) => {
		await start(engine, [books]);
		await start(engine, [books, pages, moby]);
		await start(engine, [books, pages, moby]);
		assert.deepEqual(await titles(engine), ['Moby Dick']);
		const names = (await applications(engine)).map(({ name }) => name);
		assert.deepEqual(names, ['0001-books', '0002-pages', '0003-moby']);
	});

	scenario(
		'an index is built without a transaction, in its place among the others',
		async (engine) => {
			const unique: Migration = {
				name: '0002-unique',
				sql: `create unique index concurrently if not exists one_title on books (lower(title)); -- ;
				insert into books (title) values ('index concurrently; a novel') on conflict do nothing;`,
				transaction: false,
			};
			const again = {
				name: '0003-again',
				sql: "insert into books (title) values ('INDEX concurrently; a novel') on conflict do nothing",
			};
			await start(engine, [books, unique, again]);
			await start(engine, [books, unique, again]);
			assert.deepEqual(await titles(engine), ['index concurrently; a novel']);
		},
	);

	scenario('a migration without a transaction must be repeatable', async (engine) => {
		for (const sql of [
			'create index concurrently a on books (title)',
			'drop index concurrently a',
		]) {
			await assert.rejects(start(engine, [books, { name: '0002', sql, transaction: false }]), {
				code: 'FLOTILLA_MIGRATION_FAILED',
				effect: 'none',
				message: /if not exists/,
			});
			const inTransaction = { name: '0002', sql: { sqlite: sql, postgres: sql } };
			await assert.rejects(start(engine, [books, inTransaction]), /Add `transaction: false`/);
		}
	});

	scenario('without new migrations, nothing is written or locked', async (engine) => {
		await start(engine, [books]);
		const before = await applications(engine);
		const databases: Databases = {
			open: async (name, options) => {
				const database = await engine.databases.open(name, options);
				return watched(database);
			},
		};
		await start({ ...engine, databases }, [books]);
		assert.deepEqual(await applications(engine), before);
	});

	scenario(
		'each dialect gets its own text, and different line ends are no change',
		async (engine) => {
			const both = (text: string): Migration => ({
				name: '0001-books',
				sql: { sqlite: `-- sqlite\n${text}`, postgres: `-- postgres\n${text}` },
			});
			await start(engine, [both('create table books\n(title text primary key)')]);
			await start(engine, [both('create table books\r\n(title text primary key)')]);
			assert.deepEqual(await titles(engine), []);
		},
	);
}

function changed(scenario: Register): void {
	const all = [books, pages, moby];
	const ways: Readonly<Record<string, readonly Migration[]>> = {
		edited: [books, { ...pages, sql: `${pages.sql} default 1` }, moby],
		missing: [books, moby],
		'missing at the end': [books, pages],
		reordered: [pages, books, moby],
		renamed: [{ ...books, name: '0001-titles' }, pages, moby],
		'preceded by a new one': [{ name: '0000-new', sql: 'select 1' }, ...all],
		'there twice': [...all, books],
	};
	for (const [how, others] of Object.entries(ways)) {
		scenario(`an applied migration that is ${how} is rejected`, async (engine) => {
			await start(engine, all);
			const before = await applications(engine);
			const later = { name: '0009-later', sql: "insert into books values ('Emma', 474)" };
			await rejection(engine, [...others, later], 'FLOTILLA_MIGRATION_CHANGED');
			assert.deepEqual(await applications(engine), before);
			await start(engine, all);
			assert.deepEqual(await titles(engine), ['Moby Dick']);
		});
	}

	scenario('the portability check skips migrations that have run', async (engine) => {
		await start(engine, [{ name: '0001-books', sql: { sqlite: stamp, postgres: stamp } }]);
		await start(engine, [{ name: '0001-books', sql: stamp }]);
		assert.deepEqual(await titles(engine), []);
	});

	scenario('tables of a newer platform are rejected', async (engine) => {
		await start(engine, [books]);
		const database = await open(engine);
		await database.transaction((session) =>
			session.query({
				strings: [
					`insert into flotilla_migrations (owner, name, ordinal, checksum, applied_at_ms)
					values ('flotilla', 'flotilla-9999-future', 9999, 'x', 0)`,
				],
				values: [],
			}),
		);
		await database.close();
		await rejection(engine, [books, pages], 'FLOTILLA_DATA_NEWER');
		const names = (await applications(engine)).map(({ name }) => name);
		assert.deepEqual(names, ['0001-books']);
	});
}

/** Tests rolling updates and rollbacks, in which an older version starts after a newer one. */
function older(scenario: Register): void {
	scenario('an older version starts after additions, but after no other change', async (engine) => {
		await start(engine, [books]);
		await start(engine, [books, pages]);
		await start(engine, [books]);
		await start(engine, [books, pages, moby]);
		assert.equal((await applications(engine)).length, 3);
		await rejection(engine, [books, pages], 'FLOTILLA_MIGRATION_CHANGED');
		await rejection(engine, [books], 'FLOTILLA_MIGRATION_CHANGED');
		await start(engine, [books, pages, moby]);
	});

	scenario(
		'a migration may exclude older versions, but cannot declare itself compatible',
		async (engine) => {
			await start(engine, [books, { ...pages, compatible: false }]);
			await rejection(engine, [books], 'FLOTILLA_MIGRATION_CHANGED');
			const bold = { name: '0003-bold', sql: 'drop table books', compatible: true };
			await rejection(engine, [books, pages, bold], 'FLOTILLA_MIGRATION_FAILED');
			const shy = {
				name: '0003-shy',
				sql: 'create table shy (id text primary key)',
				compatible: true,
			};
			await start(engine, [books, pages, shy]);
			await start(engine, [books, pages]);
		},
	);

	scenario('a database without the column for compatibility gets it', async (engine) => {
		await start(engine, [books]);
		const database = await open(engine);
		await database.exclusive((session) =>
			session.script('alter table flotilla_migrations drop column compatible'),
		);
		await database.close();
		await start(engine, [books]);
		await start(engine, [books, pages]);
		await start(engine, [books]);
	});

	scenario('an older platform starts after additions of a newer one', async (engine) => {
		await start(engine, [books]);
		const database = await open(engine);
		await database.exclusive((session) =>
			session.script(
				`insert into flotilla_migrations values ('flotilla', 'flotilla-9999', 9999, 'x', 0, 1)`,
			),
		);
		await database.close();
		await start(engine, [books, pages]);
		assert.equal((await applications(engine)).length, 2);
	});
}

const stamp = 'create table books (title text primary key, printed_at timestamp)';

function rejected(scenario: Register): void {
	scenario('a failed migration changes nothing', async (engine) => {
		await start(engine, [books]);
		const half = { name: '0003-half', sql: "insert into books values ('a', 1); nonsense" };
		await rejection(engine, [books, pages, half, moby], 'FLOTILLA_MIGRATION_FAILED');
		const twice = { ...half, sql: `${moby.sql}; ${moby.sql}` };
		await rejection(engine, [books, pages, twice], 'FLOTILLA_MIGRATION_FAILED');
		assert.deepEqual(await titles(engine), []);
		assert.equal((await applications(engine)).length, 1);
		await start(engine, [books, pages, moby]);
		assert.deepEqual(await titles(engine), ['Moby Dick']);
	});

	scenario('a migration that ends its transaction is rejected', async (engine) => {
		const ending = { name: '0002-ending', sql: `${pages.sql}; commit; nonsense` };
		const inDialects = { sqlite: ending.sql, postgres: ending.sql };
		for (const sql of [ending.sql, inDialects]) {
			await rejection(engine, [books, { ...ending, sql }], 'FLOTILLA_MIGRATION_FAILED');
		}
		await start(engine, [books, pages]);
		assert.equal((await applications(engine)).length, 2);
	});

	scenario('SQL that is not portable is rejected before anything changes', async (engine) => {
		const local = { name: '0002-local', sql: stamp };
		await rejection(engine, [books, local], 'FLOTILLA_MIGRATION_NOT_PORTABLE');
		await start(engine, []);
		assert.deepEqual(await applications(engine), []);
	});

	scenario(
		'if the migrations of one service are rejected, no other service changes',
		async (engine) => {
			await start(engine, [books], [books]);
			const edited = { ...books, sql: `${books.sql} ` };
			await rejection(engine, [books, pages], 'FLOTILLA_MIGRATION_CHANGED', [edited]);
			assert.equal((await applications(engine)).length, 1);
			// All databases have been released.
			await start(engine, [books, pages], [books, pages]);
			assert.equal((await applications(engine)).length, 2);
		},
	);

	scenario(
		'if the migrations of the last service fail, all databases are released',
		async (engine) => {
			const failing = { name: '0001-failing', sql: 'nonsense' };
			await rejection(engine, [books], 'FLOTILLA_MIGRATION_FAILED', [failing]);
			await start(engine, [books, pages], [books]);
			assert.equal((await applications(engine)).length, 2);
		},
	);
}

/** Starts two services with these migrations, then stops them. */
async function start(
	{ databases, dataDir }: Pick<EngineUnderTest, 'databases' | 'dataDir'>,
	ofShelf: readonly Migration[],
	ofOther: readonly Migration[] = [],
): Promise<void> {
	const services = [
		service(Shelf, { migrations: ofShelf }, () => ({})),
		service(Other, { migrations: ofOther }, () => ({})),
	];
	const host = { ...nodeHost(), logs: { write: () => {}, flush: () => Promise.resolve() } };
	const fleet: Fleet = await run(app('library', services), { dataDir, databases, host });
	await fleet.close();
}

async function rejection(
	engine: EngineUnderTest,
	ofShelf: readonly Migration[],
	code: string,
	ofOther?: readonly Migration[],
): Promise<void> {
	await assert.rejects(start(engine, ofShelf, ofOther), { code });
}

function open({ databases, dataDir }: EngineUnderTest): Promise<Database> {
	return databases.open('shelf', { directory: dataDir });
}

async function query(engine: EngineUnderTest, text: string) {
	const database = await open(engine);
	try {
		const found = await database.snapshot((session) =>
			session.query({ strings: [text], values: [] }),
		);
		return found.rows;
	} finally {
		await database.close();
	}
}

async function titles(engine: EngineUnderTest): Promise<unknown[]> {
	const rows = await query(engine, 'select title from books order by title');
	return rows.map(({ title }) => title);
}

/** Reads which migrations of the service have run, and when. */
function applications(engine: EngineUnderTest) {
	return query(
		engine,
		`select name, checksum, applied_at_ms from flotilla_migrations where owner = 'service'
		order by ordinal`,
	);
}

/** Wraps a database so that writes and locks fail. */
function watched(database: Database): Database {
	return {
		name: database.name,
		dialect: database.dialect,
		shared: database.shared,
		transaction: () => Promise.reject(new Error('a transaction was begun')),
		prepare: () => Promise.reject(new Error('a transaction was prepared')),
		decide: () => Promise.reject(new Error('a transaction was decided')),
		prepared: () => database.prepared(),
		exclusive: () => Promise.reject(new Error('the database was locked')),
		snapshot: (work) => database.snapshot(work),
		notify: () => {},
		onNotify: () => {},
		close: () => database.close(),
	};
}
