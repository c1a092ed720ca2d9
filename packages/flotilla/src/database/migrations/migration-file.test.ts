import assert from 'node:assert/strict';
import { test } from 'node:test';
import { migrationsOfFile } from './migration-file.ts';

// The texts are exact, because databases have their checksums.

test('a file stays as it is, with the blocks of its functions', () => {
	const sql = "-- a\ncreate function f() returns void as $$ begin; commit; $$; select 'commit;';\n";
	assert.deepEqual(migrationsOfFile('1', sql), [{ name: '1', sql }]);
	assert.deepEqual(migrationsOfFile('1', ''), [{ name: '1', sql: '' }]);
});

test('a breakpoint of drizzle-kit ends a statement', () => {
	const [one] = migrationsOfFile(
		'1',
		'a;--> statement-breakpoint\r\nb -- c\n--> statement-breakpoint\nd;',
	);
	assert.equal(one?.sql, 'a;\nb -- c\n\n;\nd;');
});

test('transaction control, guards for psql and the way back are left out', () => {
	const text =
		'\\restrict x1\n-- AlterEnum\nBEGIN;\na;\nCOMMIT;\nb;\n-- migrate:down\ndrop table t;';
	assert.deepEqual(migrationsOfFile('1', text), [{ name: '1', sql: '\na;\nb;\n' }]);
});

test('a concurrent index is a repeatable migration without a transaction', () => {
	const text = 'a; CREATE INDEX CONCURRENTLY "i" ON t (c); drop index concurrently j; b;';
	assert.deepEqual(migrationsOfFile('1', text), [
		{ name: '1 (part 1)', sql: 'a;' },
		{
			name: '1 (part 2)',
			sql: ' CREATE INDEX CONCURRENTLY if not exists "i" ON t (c); drop index concurrently if exists j;',
			transaction: false,
		},
		{ name: '1', sql: ' b;' },
	]);
});

test('a file is divided before the use of an enum value that it adds', () => {
	const adding = `ALTER TYPE "Role" ADD VALUE 'GUEST'; a;`;
	assert.equal(migrationsOfFile('1', adding).length, 1);
	assert.deepEqual(migrationsOfFile('1', `${adding} update t set role = 'GUEST';`), [
		{ name: '1 (part 1)', sql: adding },
		{ name: '1', sql: " update t set role = 'GUEST';" },
	]);
});

test('a section that undoes a migration never runs, and no other is left out', () => {
	for (const line of ['-- +migrate Down', '-- +goose Down', '---- create above / drop below ----'])
		assert.deepEqual(migrationsOfFile('1', `a;\n${line}\nb;`), [{ name: '1', sql: 'a;\n' }]);
	for (const line of ['-- Down', '--- ROLLBACK ---'])
		assert.throws(() => migrationsOfFile('1', `a;\n${line}\nb;`), /write '-- migrate:down'/);
	const sql = String.raw`-- migrate:down is not needed
		select E'it\'s', 'x; commit; y' /* /* */ ; commit; */;`;
	assert.deepEqual(migrationsOfFile('1', sql), [{ name: '1', sql }]);
});

test('a section runs wherever it stands, and a heading counts only as a comment', () => {
	for (const [down, up] of [
		['-- +goose Down', '-- +goose Up'],
		['-- migrate:down', '-- migrate:up transaction:false'],
		['-- Down Migration', '-- Up Migration'],
	]) {
		const sql = `${up}\na;\n`;
		assert.deepEqual(migrationsOfFile('1', `${down}\nb;\n${sql}`), [{ name: '1', sql }]);
		assert.deepEqual(migrationsOfFile('1', `${sql}${down}\nb;\n${sql}`), [
			{ name: '1', sql: sql + sql },
		]);
		const quoted = `select '\n${down}\n'; a;`;
		assert.deepEqual(migrationsOfFile('1', quoted), [{ name: '1', sql: quoted }]);
		assert.throws(() => migrationsOfFile('1', `a;\n  ${down}\nb;`), /at the start of the line/);
		assert.throws(() => migrationsOfFile('1', `${down}\nb;\n-- Up\na;`), /write '-- migrate:up'/);
	}
});

test('each part of a file has its settings', () => {
	const parts = migrationsOfFile(
		'1',
		'set local search_path = b; create index concurrently on t (c); a;',
	);
	assert.deepEqual(
		parts.map(({ sql }) => String(sql).split(/;\s*/)[0]),
		['set local search_path = b', 'set search_path = b', 'set search_path = b'],
	);
});
