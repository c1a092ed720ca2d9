import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { nodeHost } from '../node/node-host.ts';
import { migrate } from './migrate.ts';
import { sql } from './sql.ts';

const TABLES = `
	create table authors (id integer primary key);
	create table books (id integer primary key, author integer references authors (id) on delete cascade);
	insert into authors values (1); insert into books values (1, 1)`;

const rebuild = (table: string): string => `
	PRAGMA foreign_keys=OFF;
	CREATE TABLE \`__new\` AS SELECT * FROM \`${table}\`;
	DROP TABLE \`${table}\`;
	ALTER TABLE \`__new\` RENAME TO \`${table}\`;
	PRAGMA foreign_keys=ON;`;

test('a table is not rebuilt if that would delete the rows of another', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-rebuild-'));
	const host = nodeHost();
	const database = await host.databases.open('shelf', { directory: directory.path });
	const run = (...scripts: string[]) => {
		const service = scripts.map((sql, index) => ({ name: String(index), sql }));
		return migrate(database, { platform: [], service, declaration: { dialect: 'sqlite' } }, host);
	};
	try {
		await run(TABLES);
		await assert.rejects(run(TABLES, rebuild('authors')), {
			code: 'FLOTILLA_MIGRATION_FAILED',
			message: /dropping 'authors' would delete or change rows of 'books'/,
		});
		const reviews =
			'create table reviews (book integer references books (id) on delete cascade); insert into reviews values (1);';
		await assert.rejects(run(TABLES, reviews + rebuild('books')), /change rows of 'reviews'/);
		// Prisma writes this for a new model whose parent changes, too.
		const empty = 'create table "Review" (book integer references books (id) on delete cascade);';
		await run(TABLES, empty + rebuild('books'));
		// The result must not depend on the data, or only production would reject the migration.
		const again = run(TABLES, empty + rebuild('books'), rebuild('books'));
		await assert.rejects(again, /change rows of 'Review'/);
		const { rows } = await database.snapshot((session) => session.query(sql`select id from books`));
		assert.equal(rows.length, 1);
	} finally {
		await database.close();
	}
});
