import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { migrationsFrom } from './migration-directory.ts';

function namesIn(files: Readonly<Record<string, string>>): readonly string[] {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-migrations-'));
	for (const [name, text] of Object.entries(files)) {
		mkdirSync(dirname(join(directory.path, name)), { recursive: true });
		writeFileSync(join(directory.path, name), text);
	}
	return migrationsFrom(pathToFileURL(directory.path)).map(({ name }) => name);
}

const journal = (...tags: string[]) => ({
	'meta/_journal.json': JSON.stringify({ entries: tags.map((tag) => ({ tag })) }),
});

test('plain files run in the order of their numbers', () => {
	const files = {
		'10_c.sql': '',
		'9_b.up.sql': '',
		'9_b.down.sql': '',
		'1_a.sql': '',
		'README.md': '',
	};
	assert.deepEqual(namesIn(files), ['1_a', '9_b', '10_c']);
});

test('a file that undoes another one never runs', () => {
	const names = ['1.do.a', '1.undo.a', '2_b_up', '2_b_down', '3_scale_down'];
	const files = Object.fromEntries(names.map((name) => [`${name}.sql`, '']));
	assert.deepEqual(namesIn(files), ['1.do.a', '2_b_up', '3_scale_down']);
});

test('the journal of drizzle-kit decides the order', () => {
	const files = { ...journal('0001_b', '0001_a'), '0001_a.sql': '', '0001_b.sql': '' };
	assert.deepEqual(namesIn(files), ['0001_b', '0001_a']);
});

test('a directory for each migration gives it its name', () => {
	const files = {
		'20260102000000_b/migration.sql': '',
		'0_init/migration.sql': '',
		'0_init/snapshot.json': '',
		'migration_lock.toml': '',
	};
	assert.deepEqual(namesIn(files), ['0_init', '20260102000000_b']);
});

test('no file is skipped without a word', () => {
	for (const [files, message] of [
		[{ 'seed.sql': '' }, /'seed' has no place in the order/],
		[{ '1_a/up.sql': '' }, /1_a\/migration.sql/],
		[{ ...journal(), '1_a.sql': '' }, /does not list '1_a'/],
		[journal('1_a'), /1_a.sql is missing/],
	] as const) {
		assert.throws(() => namesIn(files), { code: 'FLOTILLA_SERVICE_INVALID', message });
	}
	assert.throws(() => migrationsFrom(new URL('missing', import.meta.url)), /does not exist/);
});
