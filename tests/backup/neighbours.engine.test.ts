import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { backUp, move, restore } from '@flotilla/server/backup';
import { app, contract, service } from 'flotilla';
import { migrateApp } from 'flotilla/run';
import { inDatabase, openPlaces, skip, url } from './testing-places.ts';

const places = openPlaces();
after(() => places.disposeAsync());

/** An app with a service for each script, all in the schema `public`. */
const sharing = (scripts: Readonly<Record<string, string>>, declared = {}) =>
	app(
		'things',
		Object.entries(scripts).map(([name, sql]) =>
			service(
				contract(name, { version: 1 }),
				{
					migrations: [{ name: '0001', sql }],
					database: { dialect: 'postgres', schema: 'public', ...declared },
				},
				() => ({}),
			),
		),
	);
const filled = (table: string): string =>
	`create table if not exists ${table.includes('.') ? table : `public.${table}`} (id serial); insert into ${table} default values;`;

test('services that share a schema keep their rows in each layout', { skip }, async () => {
	const things = sharing({ a: filled('cats'), b: filled('dogs') });
	const [apart, { databases }] = [await places.onServer('database'), await places.onServer()];
	await migrateApp(things, apart);
	await move(things, { ...apart, to: databases });
	const query = 'select count(*)::int from cats, dogs';
	assert.deepEqual(
		await inDatabase(things, { ...apart, databases }, 'insert into cats default values', query),
		[[2]],
	);
	await move(things, { ...apart, databases, to: apart.databases, overwrite: true });
	assert.deepEqual(await inDatabase(things, apart, 'select 1', 'select max(id) from cats'), [[2]]);
});

test('a schema is missed although a service declares its name in another database', {
	skip,
}, async () => {
	const [a, b] = [
		sharing({ a: filled('cats') }, { schema: 'own' }),
		sharing({ b: filled('dogs') }),
	];
	const things = app('things', [...a.services, ...b.services]);
	const place = await places.onServer('database');
	await migrateApp(things, place);
	const { warnings } = await backUp(things, places.newPath(), place);
	assert.match(warnings.join(), /lacks the schema 'public'/);
});

test('two tables never become one', { skip }, async () => {
	const things = sharing({ a: filled('cats'), b: filled('cats') });
	const [apart, together] = [await places.onServer('database'), await places.onServer()];
	const { databases } = together;
	await inDatabase(
		sharing({ other: 'select 1' }),
		together,
		'create table public.cats (id serial)',
	);
	await migrateApp(things, apart);
	await assert.rejects(move(things, { ...apart, to: databases }), /would be one table/);
});

test('a restore keeps the rows and sequences that it was not asked to replace', {
	skip,
}, async () => {
	const things = sharing({ a: `-- never create schema billing\n${filled('cats')}` });
	const [place, file] = [await places.onServer(), places.newPath()];
	await inDatabase(
		things,
		place,
		`create schema billing; ${filled('billing.bills')} ${filled('skipped')} select lo_create(0)`,
	);
	const { warnings } = await backUp(things, file, place);
	assert.match(warnings.join(), /large objects.*schema 'billing'.*No migration names a.skipped/);
	const tables = ['cats', 'billing.bills', 'skipped', 'later'];
	const [oneMore, ids] = [
		tables.map(filled).join(''),
		`select ${tables.map((one) => `(select string_agg(id::text, '' order by id) from ${one}) as "${one}"`)}`,
	];
	await inDatabase(things, place, oneMore);
	await restore(things, file, { ...place, overwrite: true, skip: ['a.skipped'] });
	assert.deepEqual((await inDatabase(things, place, oneMore, ids))?.flat(), [
		'12',
		'123',
		'123',
		'12',
	]);

	await inDatabase(things, place, 'drop table skipped');
	await assert.rejects(restore(things, file, { ...place, overwrite: true }), { effect: 'none' });
	assert.deepEqual(await inDatabase(things, place, 'select 1', 'select max(id) from cats'), [[2]]);
});

test('a schema of another tool must be as it was, and a baseline stands for it', {
	skip,
}, async () => {
	const things = sharing({ a: 'select 1' }, { managedElsewhere: true });
	const [place, file] = [await places.onServer(), places.newPath()];
	await inDatabase(things, place, filled('cats'));
	await backUp(things, file, place);
	await inDatabase(things, place, 'alter table cats add name text');
	await assert.rejects(
		restore(things, file, { ...place, overwrite: true }),
		/a.cats is new or has other columns/,
	);
	await restore(
		sharing({ a: filled('cats') }, { baseline: '0001' }),
		file,
		await places.onServer(),
	);
});

test('a move rejects its source under another URL, and can be repeated after it has marked it', {
	skip,
}, async () => {
	const things = app('things', [
		service(contract('a', { version: 1 }), { migrations: [] }, () => ({})),
	]);
	const place = await places.onServer();
	const name = await inDatabase(things, place, 'select 1', 'select current_database()');
	const to = postgres({
		url: new URL(`/${name}?application_name=other`, url).href,
		layout: 'schema',
	});
	await assert.rejects(
		move(things, { ...place, to, overwrite: true }),
		/The target is the database/,
	);

	const obstacle = join(place.dataDir, 'a.sqlite');
	const onProgress = () => mkdirSync(obstacle, { recursive: true });
	await assert.rejects(move(things, { ...place, to: 'embedded', onProgress }));
	rmdirSync(obstacle);
	await assert.rejects(migrateApp(things, place), /was moved/);
	await move(things, { ...place, to: 'embedded' });
	await migrateApp(things, { dataDir: place.dataDir });
});
