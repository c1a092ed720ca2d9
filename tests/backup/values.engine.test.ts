import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { backUp, type RestoreOptions, restore } from '@flotilla/server/backup';
import { type App, app, contract, service } from 'flotilla';
import type { DatabaseDeclaration } from 'flotilla/engine';
import { inDatabase, openPlaces, type Place, skip } from './testing-places.ts';

const places = openPlaces();
after(() => places.disposeAsync());

const appWith = (sql: string, database: DatabaseDeclaration = {}) =>
	app('things', [
		service(
			contract('things', { version: 1 }),
			{ migrations: [{ name: '0001', sql }], database },
			() => ({}),
		),
	]);

async function copy(things: App, from: Place, to: Place & RestoreOptions) {
	const file = places.newPath();
	await backUp(things, file, from);
	return restore(things, file, to);
}

test('portable values return from PostgreSQL as they were', { skip }, async () => {
	const things = appWith(
		`create table Things (id bigint primary key, up bigint references Things, Word text, flag boolean, ratio double precision, data bytea, doc jsonb)`,
	);
	const rows = `insert into Things values
		(-9223372036854775808, 9223372036854775807, 'a"\\''' || char(10, 8232, 128512), true, 0.1 + 0.2, x'00ff', '{"a":[1.5,null],"b":"c"}'),
		(9223372036854775807, -9223372036854775808, '', false, 1e300, x'', '7'), (0, null, 'null', null, 2, null, 'null')`;
	const query =
		'select quote(id), quote(up), Word, flag, quote(ratio), quote(data), json(doc) from Things order by id';
	const [source, server, target] = [places.embedded(), await places.onServer(), places.embedded()];
	const before = await inDatabase(things, source, rows, query);
	await copy(things, source, server);
	await copy(things, server, target);
	assert.deepEqual(await inDatabase(things, target, 'select 1', query), before);
});

test('a value that PostgreSQL would change or reject fails the restore', { skip }, async () => {
	const things = appWith('create table things (count bigint, word text)');
	const [source, target] = [places.embedded(), await places.onServer()];
	await inDatabase(things, source, "insert into things values ('many', 'a')");
	await assert.rejects(copy(things, source, target), /rejects a row of things.things/);
	await inDatabase(things, source, "update things set count = 1, word = x'61'");
	await assert.rejects(copy(things, source, target), /would change values of things.things/);
});

test('a string that is not UTF-8 keeps its bytes in SQLite, and PostgreSQL rejects it by name', async (t) => {
	const things = appWith('create table things (id bigint, word text)');
	const [source, target] = [places.embedded(), places.embedded()];
	const rows =
		"insert into things values (1, 'a' || char(0) || 'b'), (2, char(65533)), (3, cast(x'61ff' as text)), (4, x'ff'), (5, '')";
	const query = 'select id, typeof(word), hex(word) from things';
	const before = await inDatabase(things, source, rows, query);
	await copy(things, source, target);
	assert.deepEqual(await inDatabase(things, target, 'select 1', query), before);
	await t.test('PostgreSQL', { skip }, async () => {
		await assert.rejects(
			copy(things, source, await places.onServer()),
			/things.things: a string in the column word is not valid UTF-8/,
		);
	});
});

test('a table that no migration creates is left out only on request', async () => {
	const things = appWith('create table things (id bigint)');
	const [source, target] = [places.embedded(), places.embedded()];
	await inDatabase(things, source, 'create table stray (id); insert into stray values (1)');
	await assert.rejects(copy(things, source, target), /--skip things.stray/);
	await copy(things, source, { ...target, skip: ['things.stray'] });
});

test('a mistyped name of a table to skip changes nothing', async () => {
	const things = appWith('create table things (id bigint)');
	const [source, target] = [places.embedded(), places.embedded()];
	await inDatabase(things, source, 'select 1');
	await inDatabase(things, target, 'insert into things values (1)');
	for (const name of ['things.thing', 'things.Things', 'things', 'things.flotilla_once']) {
		await assert.rejects(copy(things, source, { ...target, overwrite: true, skip: [name] }), {
			effect: 'none',
			message: /cannot be skipped.* It has: things\.things\./,
		});
	}
	assert.deepEqual(await inDatabase(things, target, 'select 1', 'select id from things'), [[1]]);
});

test('triggers, full-text search and counters of SQLite continue', async () => {
	const things = appWith(
		`create table things (id integer primary key autoincrement, word text, size as (length(word)));
		create virtual table words using fts5(word);
		create trigger indexing after insert on things begin insert into words (rowid, word) values (new.id, new.word); end;`,
		{ dialect: 'sqlite' },
	);
	const [source, target] = [places.embedded(), places.embedded()];
	await inDatabase(
		things,
		source,
		"insert into things (word) values ('tea'), ('gone'); delete from things where id = 2",
	);
	await copy(things, source, target);
	assert.deepEqual(
		await inDatabase(
			things,
			target,
			"insert into things (word) values ('tea')",
			"select rowid from words('tea')",
		),
		[[1], [3]],
	);
});

test('a schema of PostgreSQL goes from PGlite to a server, and on to another layout', {
	skip,
}, async () => {
	const things = appWith(
		`create type mood as enum ('calm'); create schema audit; create sequence tickets;
		create table things (id int generated always as identity primary key, up int references things, price numeric(38, 18), at timestamptz, moods mood[], code char(3), half real, twice int generated always as (2 * id) stored);
		create table audit.entries (thing int references things, ticket int default nextval('tickets')) partition by range (ticket);
		create table audit.early partition of audit.entries default;
		create function note() returns trigger language plpgsql as 'begin insert into audit.entries values (new.id); return new; end';
		create trigger noting after insert on things for each row execute function note();
		create materialized view counts as select count(*) from things;`,
		{ dialect: 'postgres' },
	);
	const [source, server, target] = [
		places.embedded(),
		await places.onServer('database'),
		await places.onServer(),
	];
	const rows = `insert into things (up, price, at, moods, code, half) values (1, 1234567.123456789012345678, '2026-01-01 00:00:00.000001+02', '{calm,null}', 'a', 0.1);
		create schema other; create table other.notes (id int)`;
	const query = 'select things::text from things';
	const before = await inDatabase(things, source, rows, query);
	assert.match((await copy(things, source, server)).warnings.join(), /lacks the schema 'other'/);
	await copy(things, server, target);
	assert.deepEqual(await inDatabase(things, target, "set local timezone = 'UTC'", query), before);
	assert.deepEqual(
		await inDatabase(
			things,
			target,
			'insert into things default values',
			'select * from audit.entries, counts order by 1',
		),
		[
			[1, 1, 1],
			[2, 2, 1],
		],
	);
	await assert.rejects(inDatabase(things, target, 'insert into audit.entries values (9)'), {
		code: 'FLOTILLA_DATABASE_CONSTRAINT',
	});
});

test('a table keeps its rows although it stores no column', { skip }, async () => {
	const things = appWith(
		'create table ticks (); create table ones (one int generated always as (1) stored)',
		{ dialect: 'postgres' },
	);
	const [source, target] = [await places.onServer(), await places.onServer()];
	const rows =
		'insert into ticks select from generate_series(1, 3); insert into ones default values';
	await inDatabase(things, source, rows);
	await copy(things, source, target);
	const counts = 'select (select count(*)::int from ticks) as ticks, one from ones';
	assert.deepEqual(await inDatabase(things, target, 'select 1', counts), [[3, 1]]);
});

test('sequences continue, whether they were used, restarted or neither', { skip }, async () => {
	const things = appWith(
		`create table things (id text); create sequence unused owned by things.id; create sequence down increment -1;
		create sequence restarted increment 5; create sequence used`,
		{ dialect: 'postgres' },
	);
	const [source, target] = [await places.onServer(), await places.onServer()];
	await inDatabase(
		things,
		source,
		"insert into things values ('old-' || nextval('used')); alter sequence restarted restart 5000",
	);
	await copy(things, source, target);
	const next =
		"select concat_ws(' ', nextval('unused'), nextval('down'), nextval('restarted'), nextval('used'))";
	assert.deepEqual(await inDatabase(things, target, 'select 1', next), [['1 -1 5000 2']]);
});

test('a number in JSON that SQLite would round fails the restore', { skip }, async () => {
	const [things, source] = [appWith('create table things (doc jsonb)'), await places.onServer()];
	await inDatabase(things, source, "insert into things values ('12345678901234567890123')");
	await assert.rejects(copy(things, source, places.embedded()), /would change values/);
});
