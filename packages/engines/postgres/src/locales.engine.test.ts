import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import * as fc from 'fast-check';
import { app, contract, json, type Migration, service, sql } from 'flotilla';
import type { DatabaseDeclaration, Databases, SqlStatement } from 'flotilla/engine';
import { migrateApp, openAppDatabases } from 'flotilla/internal/run';
import { postgres } from './postgres-databases.ts';
import { runAsAdministrator as ask, type TestServers, testServers } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

const TABLES = `
	create table words (id bigint primary key, word text not null default 'x', body jsonb, "text" text);
	create index words_by_lower on words (lower(word));
	create index words_by_title on words ((body ->> 'title'));
	create view early as select id, word from words where word < 'a';
	create view earlier as select word from early where word < 'Z';
	alter table words add column late text;
	create view paths as with recursive down as (
		select id, '' as path, '/' || id as tail from words where id = 1
		union all select w.id, path || word, word from words w join down on w.id = down.id + 1) select path from down;
	create table seeds (word text primary key, rank bigint);
	insert into seeds (word) values ('a'), ('B'), ('_'), ('É');
	update seeds set rank = (select count(*) from seeds other where other.word < seeds.word)`;
const GENERATED =
	'create table names (name text, folded text generated always as (lower(name)) stored)';

/** Queries over the table and two more texts, in each of which the locale would show. */
const queries = (one: string, other: string): readonly SqlStatement[] => [
	...['word', '"text"', 'late', "body ->> 'title'", 'lower(word)', 'cast(id - 12 as text)'].map(
		(term) => ({ strings: [`select ${term} as x from words order by 1`], values: [] }),
	),
	sql`select id from words where word < ${one} or word between ${other} and ${one} order by id`,
	sql`select min(word) as low, max(upper(word)) as high from words`,
	sql`select id from words where lower(word) like lower(${one}) || '%' order by id`,
	sql`select id from words order by case when id % 3 = 0 then 'a' when id % 3 = 1 then ${one} else ${other} end, id`,
	sql`select id from words order by coalesce(body ->> ${'none'}, ${one}) || word, id`,
	sql`select lower(${one}) as low, upper('é' || ${other}) as high`,
	sql`select case when ${one} < ${other} then 1 else 0 end as x, case when 'B' >= 'a' then 1 else 0 end as y`,
	sql`with given (x) as (values (${one}), (${other}), ('B')) select x from given order by x`,
	sql`select cast(${one} as text) as x union all select ${other} order by 1`,
	sql`select 'a' as x, 'É' as y union all select 'B', 'z' union all select ${one}, ${other} order by x, y`,
	sql`select case when ${one} between 'B' and ${other} then 1 when 'a' not between ${one} and 'Z' then 2 end as x`,
	sql`select word from earlier order by word`,
	sql`with recursive up (x, n) as (select ${one}, 0 union all select word, n + 1 from words join up on id = n + 1) select x from up order by x`,
	sql`select path from paths order by path`,
	sql`select word, rank from seeds order by rank`,
	// These take a parameter for another type than text.
	sql`select id from words where id > case when id > 3 then ${5} else id - 1 end order by id`,
	sql`select id from words where id > case when id > 3 then id - 1 else ${'2'} end order by id`,
	sql`select id from words where case when id > 3 then ${true} else false end order by id`,
];

const word = fc.string({ unit: fc.constantFrom(...'aAbBzZéÉß_ -/1😀'), maxLength: 4 });

function wordsOf(scripts: readonly string[], database: DatabaseDeclaration = {}) {
	const migrations: Migration[] = scripts.map((sql, at) => ({ name: `${at}`, sql }));
	const words = service(contract('words', { version: 1 }), { migrations, database }, () => ({}));
	return app('words', [words]);
}

async function open(words: ReturnType<typeof wordsOf>, databases?: Databases) {
	await using opened = new AsyncDisposableStack();
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'locales-')));
	const place = { dataDir: path, ...(databases && { databases }) };
	await migrateApp(words, place);
	const [plan] = opened.use(await openAppDatabases(words, place)).plans;
	assert.ok(plan);
	return Object.assign(opened.move(), { database: plan.database });
}

async function assertSameAsSqlite(words: ReturnType<typeof wordsOf>, databases: Databases) {
	await using embedded = await open(words);
	await using onServer = await open(words, databases);
	const rows = fc.array(word, { minLength: 20, maxLength: 20 });
	await fc.assert(
		fc.property(rows, word, word, async (texts, one, other) => {
			const inserts = texts.map(
				(text, id) =>
					sql`insert into words values (${id}, ${text}, ${json({ title: text })}, ${text}, ${text})`,
			);
			const [expected, found] = await Promise.all(
				[embedded, onServer].map(({ database }) =>
					database.transaction(async (session) => {
						const statements = [sql`delete from words`, ...inserts, ...queries(one, other)];
						const results = await Promise.all(statements.map((each) => session.query(each)));
						return results.map(({ rows }) => JSON.stringify(rows));
					}),
				),
			);
			assert.deepEqual(found, expected);
		}),
		{ numRuns: process.env.FLOTILLA_FULL ? 1_000 : 15 },
	);
	// The server analyses a prepared statement again when its table has new statistics, and then knows the types of the parameters.
	const all = () =>
		onServer.database.transaction((session) =>
			Promise.all(queries('a', 'B').map(async (each) => (await session.query(each)).rows)),
		);
	const before = await all();
	await onServer.database.exclusive((session) => session.script('analyze words'));
	assert.deepEqual(await all(), before);
	const lookUps = [
		sql`explain select id from words where lower(word) = lower(${'a'})`,
		sql`explain select id from words where body ->> 'title' = ${'a'}`,
	];
	for (const lookUp of lookUps) {
		const { rows } = await onServer.database.snapshot((session) => session.query(lookUp));
		assert.match(JSON.stringify(rows), /words_by_\w+.*Index Cond/);
	}
}

describe('a portable service on a cluster with the locale provider ICU', { skip }, () => {
	let servers: TestServers | undefined;
	let url = '';
	before(async () => {
		servers = await testServers(server);
		const cluster = ['--locale-provider=icu', '--icu-locale=en-US'];
		url = (await servers?.start(['fsync=off'], cluster))?.url ?? '';
	});
	after(() => servers?.[Symbol.asyncDispose]());

	function check(name: string, work: () => Promise<void>): void {
		test(name, (t) => (url === '' ? t.skip('the server binaries are elsewhere') : work()));
	}

	/** Leaves a schema as a version did that named no collation. */
	async function createdEarlier(prefix: string, scripts: readonly string[]): Promise<Databases> {
		const databases = postgres({ url, layout: 'schema', prefix });
		await ask(url, `create schema ${prefix}words`);
		const declared = wordsOf(scripts, { dialect: 'postgres', schema: `${prefix}words` });
		await (await open(wordsOf([]), databases)).disposeAsync();
		await (await open(declared, databases)).disposeAsync();
		await ask(
			url,
			`drop view ${prefix}words.flotilla_schema;
			do $$ declare one record; begin
				for one in select * from information_schema.columns where table_schema = '${prefix}words' and collation_name = 'C' loop
					execute format('alter table ${prefix}words.%I alter %I type text', one.table_name, one.column_name);
				end loop;
			end $$`,
		);
		return databases;
	}

	check('has the order of SQLite in a database that it creates', async () => {
		await assertSameAsSqlite(wordsOf([TABLES, GENERATED]), postgres({ url }));
		const [row] = await ask(url.replace(/\w+$/, 'words'), "select 'B' < 'a' as is_in_order");
		assert.equal(row?.is_in_order, true);
	});

	check('has it in a schema, and in a database of an administrator', async () => {
		await ask(url, 'create database given_words');
		for (const options of [{ prefix: 'given_' }, { prefix: 'new_', layout: 'schema' }] as const)
			await assertSameAsSqlite(wordsOf([TABLES, GENERATED]), postgres({ url, ...options }));
	});

	check('gets it for the tables of an earlier version', async () => {
		const databases = await createdEarlier('old_', [TABLES]);
		// The migration has stored these in the order of its time.
		await ask(
			url,
			'update old_words.seeds s set rank = (select count(*) from old_words.seeds where word < s.word collate "C")',
		);
		await assertSameAsSqlite(wordsOf([TABLES]), databases);
	});

	check('is rejected if those cannot be converted, and the remedy works', async () => {
		const scripts = [TABLES, GENERATED];
		const databases = await createdEarlier('stuck_', scripts);
		for (const [declaration, reason] of [
			[{}, /generated column/],
			[{ baseline: '0' }, /another program/],
		] as const) {
			await assert.rejects(open(wordsOf(scripts, declaration), databases), {
				code: 'FLOTILLA_DATA_MISMATCH',
				message: new RegExp(`${reason.source}.*dialect: 'postgres'`),
			});
		}
		await using kept = await open(wordsOf(scripts, { dialect: 'postgres' }), databases);
		const { rows } = await kept.database.snapshot((t) => t.query(sql`select from earlier, seeds`));
		assert.deepEqual(rows, []);
	});
});
