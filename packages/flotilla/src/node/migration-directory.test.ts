import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import * as fc from 'fast-check';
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
	const inner = [
		'1_up_a.sql',
		'1_down_a.sql',
		'2.a.sql',
		'2.down.a.sql',
		'3_a.sql',
		'3_a.dn.sql',
		'3_a.sql~',
	];
	assert.deepEqual(namesIn(Object.fromEntries(inner.map((name) => [name, '']))), [
		'1_up_a',
		'2.a',
		'3_a',
	]);
});

test('every migration runs in the order of all its numbers, however the directory spells them', async () => {
	const version = fc.array(fc.integer({ min: 1, max: 12 }), { minLength: 1, maxLength: 3 });
	const migration = fc.record({
		version,
		title: fc.constantFrom('a', 'zone', '2fa', 'allow_rollback', 'scale_down', 'undo'),
		extension: fc.constantFrom('.sql', '.SQL', '.up.sql', '/migration.sql'),
		undoing: fc.constantFrom(undefined, '.down.sql', '_down.sql', '.rollback.SQL'),
	});
	const directory = fc.uniqueArray(migration, { selector: (one) => one.version.join() });
	const property = fc.property(directory, fc.constantFrom('.', '_', '-'), (migrations, mark) => {
		const rank = (numbers: readonly number[]) =>
			numbers.reduce((sum, number, place) => sum + number / 100 ** place, 0);
		const named = migrations
			.toSorted((one, other) => rank(one.version) - rank(other.version))
			.map((one) => ({ ...one, name: `${one.version.join(mark)}_${one.title}` }));
		const files = named.flatMap(({ name, extension, undoing = extension }) => [
			[name + extension, ''],
			[name + undoing, ''],
		]);
		assert.deepEqual(
			namesIn(Object.fromEntries(files)),
			named.map(({ name }) => name),
		);
	});
	await fc.assert(property, { seed: 1, numRuns: 100 });
	assert.deepEqual(namesIn({ '1_part10.sql': '', '1_part9.sql': '' }), ['1_part9', '1_part10']);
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
		'0_init/down.sql': '',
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
		[{ '1_a.sql': '', '2_b.ts': '' }, /'2_b.ts' has a number, but only .sql files can run/],
		[{ '1_a/migration.sql': '', '1_a/seed.sql': '' }, /'1_a\/seed.sql' would not run/],
		[{ '1_a.sql': '', '2_b.down.sql': '' }, /'2_b.down' undoes a migration that is missing/],
		[{ '1_a.sql': '', '1_allow_rollback.sql': '' }, /'1_allow_rollback' has the number of '1_a'/],
	] as const) {
		assert.throws(() => namesIn(files), { code: 'FLOTILLA_SERVICE_INVALID', message });
	}
	assert.throws(() => migrationsFrom(new URL('missing', import.meta.url)), /does not exist/);
});
