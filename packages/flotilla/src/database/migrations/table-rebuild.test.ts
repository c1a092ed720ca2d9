import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { nodeHost } from '../../node/node-host.ts';
import { migrate } from './migrate.ts';

async function openShelf() {
	const opened = new AsyncDisposableStack();
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'flotilla-rebuild-')));
	const host = nodeHost();
	const database = await host.databases.open('shelf', { directory: path });
	opened.defer(() => database.close());
	const query = (text: string) =>
		database.transaction((session) => session.query({ strings: [text], values: [] }));
	return {
		database,
		query,
		migrate(...scripts: string[]): Promise<void> {
			const service = scripts.map((sql, index) => ({ name: String(index), sql }));
			return migrate(database, { platform: [], service, declaration: { dialect: 'sqlite' } }, host);
		},
		authorsOfBooks: async () =>
			(await query('select author from books order by id')).rows.map(({ author }) => author),
		[Symbol.asyncDispose]: () => opened.disposeAsync(),
	};
}

const tables = (action = 'cascade'): string => `
	create table authors (id integer primary key);
	create table books (id integer primary key, author integer references Authors (id) on delete ${action});
	insert into authors values (1), (2); insert into books values (1, 1), (2, 2);`;

const creating = (name: string): string =>
	`create table ${name} (id integer primary key, name text);`;

const copyFirst = (name = 'authors'): string => `${creating('copy')}
	insert into copy (id) select id from authors; drop table ${name}; alter table copy rename to authors;`;

const rebuilds: readonly ((name: string) => string)[] = [
	copyFirst,
	(name) => `alter table ${name} rename to old; ${creating('authors')}
		insert into authors (id) select id from old; drop table if exists "Old"`,
	(
		name,
	) => `create temp table saved as select * from authors; DROP /* it */ TABLE IF EXISTS ${name};
		${creating('authors')} insert into authors (id) select id from saved; drop table saved;`,
];

test('a rebuild keeps the rows of other tables and their foreign keys, however it is spelled', async () => {
	const spelling = fc.record({
		pragma: fc.constantFrom(
			'',
			'PRAGMA foreign_keys=OFF;',
			"pragma foreign_keys('off');",
			'PRAGMA defer_foreign_keys=ON;',
			'pragma foreign_keys = on;',
		),
		name: fc.constantFrom(
			'authors',
			'AUTHORS',
			'`authors`',
			'[authors]',
			"'authors'",
			'main."authors"',
		),
		rebuild: fc.constantFrom(...rebuilds),
		action: fc.constantFrom('cascade', 'set null', 'set default', 'restrict', 'no action'),
		isNew: fc.boolean(),
	});
	const property = fc.property(spelling, async ({ pragma, name, rebuild, action, isNew }) => {
		await using shelf = await openShelf();
		if (!isNew) await shelf.migrate(tables(action));
		await shelf.migrate(tables(action), pragma + rebuild(name));
		assert.deepEqual(await shelf.authorsOfBooks(), [1, 2]);
		await shelf.query("insert into authors values (3, 'new')");
		await shelf.query('insert into books values (3, 3)');
		await assert.rejects(shelf.query('insert into books values (4, 4)'), {
			code: 'FLOTILLA_DATABASE_CONSTRAINT',
		});
	});
	await fc.assert(property, { seed: 1, numRuns: 40 });
});

test('a migration that turns foreign keys off may delete rows and insert them again', async () => {
	await using shelf = await openShelf();
	await shelf.migrate(
		tables(),
		'pragma foreign_keys = 0; delete from authors; insert into authors values (1), (2)',
	);
	assert.deepEqual(await shelf.authorsOfBooks(), [1, 2]);
});

test('a rebuild that loses a parent row is rejected, and foreign keys apply again', async () => {
	await using shelf = await openShelf();
	await shelf.migrate(tables());
	await assert.rejects(shelf.migrate(tables(), `${copyFirst()} delete from authors where id = 1`), {
		code: 'FLOTILLA_MIGRATION_FAILED',
		effect: 'none',
		message:
			/'1' of 'shelf' was rejected: .* it leaves 1 rows of 'books' without their row of 'authors'/,
	});
	await shelf.query('delete from authors where id = 2');
	assert.deepEqual(await shelf.authorsOfBooks(), [1]);
});

test('the migrations before and after a rebuild keep their cascades', async () => {
	await using shelf = await openShelf();
	const deleting = (id: number) => `delete from authors where id = ${id}`;
	const third = 'insert into authors values (3); insert into books values (3, 3)';
	await shelf.migrate(tables(), third, deleting(1), copyFirst(), deleting(2));
	assert.deepEqual(await shelf.authorsOfBooks(), [3]);
});

test('tables and orphans that no migration has made do not disturb a rebuild', async () => {
	await using shelf = await openShelf();
	const imported = `${tables()} insert into books values (3, 3)`;
	await shelf.database.exclusive((session) => session.script(imported), {
		withoutForeignKeys: true,
	});
	await shelf.migrate(copyFirst());
	assert.deepEqual(await shelf.authorsOfBooks(), [1, 2, 3]);
});
