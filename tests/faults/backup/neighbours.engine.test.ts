import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { backUp, move, restore } from '@flotilla/server/backup';
import { app, contract, service } from 'flotilla';
import { migrateApp } from 'flotilla/internal/run';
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

/** The migrations of two services in the order of their releases. Each needs the one before it. */
const releases = [
	[0, 'create table users (id int primary key); insert into users values (1)'],
	[
		1,
		'create table orders (id int primary key, user_id int references users); insert into orders values (1, 1)',
	],
	[0, 'alter table users add last_order int references orders; update users set last_order = 1'],
	[
		1,
		`create function has_order(given int) returns boolean language sql as 'select last_order is not null from users where id = given';
		alter table orders add check (has_order(user_id) is true)`,
	],
] as const;

function linked(names: readonly string[], schemas: readonly string[]) {
	const services = names.map((name, index) =>
		service(
			contract(name, { version: 1 }),
			{
				migrations: releases.flatMap(([owner, sql], at) =>
					owner === index ? { name: `000${at}`, sql } : [],
				),
				database: { dialect: 'postgres', schema: schemas[index] as string, searchPath: schemas },
			},
			() => ({}),
		),
	);
	// This one is between the two in a snapshot.
	const between = service(contract('middle', { version: 1 }), { migrations: [] }, () => ({}));
	return app('shop', services.toSpliced(1, 0, between as never));
}

for (const [names, schemas] of [
	[
		['users', 'accounts'],
		['shop', 'shop'],
	],
	[
		['people', 'sales'],
		['one', 'other'],
	],
	[
		['users', 'accounts'],
		['one', 'other'],
	],
] as const) {
	test(`${names.join(' and ')} in the schemas ${schemas} migrate, restore and move into a new database`, {
		skip,
	}, async () => {
		const shop = linked(names, schemas);
		const [source, file] = [await places.onServer(), places.newPath()];
		await migrateApp(shop, source);
		const query = `select count(*)::int from ${schemas[0]}.users join ${schemas[1]}.orders o on o.id = last_order`;
		await inDatabase(shop, source, `insert into ${schemas[0]}.users values (2, 1)`);
		await backUp(shop, file, source);
		const [target, { databases }] = [await places.onServer(), await places.onServer()];
		assert.deepEqual((await restore(shop, file, target)).warnings, []);
		await move(shop, { ...target, to: databases });
		assert.deepEqual(await inDatabase(shop, { ...target, databases }, 'select 1', query), [[2]]);
	});
}

test('a restore repeats the order in which the migrations have run', { skip }, async () => {
	// In another order both succeed too, but `b` makes the table.
	const scripts = {
		b: 'create table if not exists cats (id int)',
		a: 'create table if not exists cats (id int, name text)',
	};
	const [source, target, file] = [
		await places.onServer(),
		await places.onServer(),
		places.newPath(),
	];
	await inDatabase(sharing({ a: scripts.a }), source, `insert into public.cats values (1, 'Tom')`);
	await migrateApp(sharing(scripts), source);
	await backUp(sharing(scripts), file, source);
	await restore(sharing(scripts), file, target);
	assert.deepEqual(
		await inDatabase(sharing(scripts), target, 'select 1', 'select name from cats'),
		[['Tom']],
	);
});

test('a migration that fails in every order is named', { skip }, async () => {
	const things = sharing({ a: 'select from missing', b: filled('cats') });
	await assert.rejects(migrateApp(things, await places.onServer()), {
		message: /'0001' of 'a' was rejected.*"missing".*commit in turn/s,
		effect: 'unknown',
	});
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
