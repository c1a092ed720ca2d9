import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { withoutConcurrently } from '../statements/portable-sql.ts';
import { withColumnsMerged } from './merged-columns.ts';
import type { Migration } from './migration.ts';

/** Found by their text, so that a new feature needs no entry here. */
async function platformScripts(): Promise<readonly string[]> {
	const modules = globSync(join(import.meta.dirname, '../../{features,work}/**/*.ts'))
		.filter((path) => !path.endsWith('.test.ts'))
		.filter((path) =>
			/export const \w+: (?:readonly )?Migration\b/.test(readFileSync(path, 'utf8')),
		)
		.map((path) => import(pathToFileURL(path).href));
	const migrations = (await Promise.all(modules))
		.flatMap((module) => Object.entries<Migration | Migration[]>(module))
		.flatMap(([name, value]) => (/Migrations?$/.test(name) ? value : []));
	return [...new Set(migrations)]
		.sort((one, other) => one.name.localeCompare(other.name))
		.map(({ sql }) => withoutConcurrently(typeof sql === 'string' ? sql : sql.sqlite));
}

function contentAfter(scripts: readonly string[]): readonly unknown[] {
	using database = new DatabaseSync(':memory:');
	for (const script of scripts) database.exec(script);
	const objects = database.prepare('select type, name, sql from sqlite_schema order by name').all();
	return objects.map(({ type, name, sql }) => ({
		sql: String(sql).replaceAll(/\s/g, ''),
		rows: type === 'table' && database.prepare(`select * from ${name}`).all(),
	}));
}

const scripts = await platformScripts();

test('a new database alters only the table that may be older than its migration, and those with renamed columns', () => {
	const altered = withColumnsMerged(scripts)
		.join()
		.match(/(?<=alter table )\w+/g);
	const renamed = ['flotilla_jobs', 'flotilla_sagas', 'flotilla_saga_steps'];
	assert.deepEqual(new Set(altered), new Set(['flotilla_views', ...renamed]));
});

test('the tables are the same from whichever migration a database continues', () => {
	const expected = contentAfter(scripts);
	for (const done of scripts.keys()) {
		const merged = [...scripts.slice(0, done), ...withColumnsMerged(scripts.slice(done))];
		assert.deepEqual(contentAfter(merged), expected, `after ${done} migrations`);
	}
});
