import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { after, test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { backUp, restore } from '@flotilla/server/backup';
import { app, contract, service } from 'flotilla';
import { migrateApp } from 'flotilla/internal/run';
import pg from 'pg';
import { openSource } from '../../../packages/server/src/backup/open-source.ts';
import { administer, dropDatabases, openPlaces, skip, url } from './testing-places.ts';

const places = openPlaces();
after(() => places.disposeAsync());

/** The table of each service has the same name. */
const appOf = (names: readonly string[]) =>
	app(
		'wide',
		names.map((name) =>
			service(
				contract(name, { version: 1 }),
				{ migrations: [{ name: '0001', sql: 'create table notes (text text primary key)' }] },
				() => ({}),
			),
		),
	);

/** A new database with a schema for each service. None of its roles may read the tables of another. */
async function databaseFor(roleOf: (service: string) => string, names: readonly string[]) {
	const database = `test_${randomBytes(4).toString('hex')}`;
	const roles = [...new Set(names.map(roleOf))].map((role) => `${database}_${role}`);
	await administer(`create database ${database}`);
	for (const role of roles) {
		places.defer(async () => {
			await dropDatabases(database);
			await administer(`drop role ${role}`);
		});
		await administer(`create role ${role} login; grant create on database ${database} to ${role}`);
	}
	const ofAdmin = new URL(`/${database}`, url);
	const urlOf = (name: string): string =>
		Object.assign(new URL(ofAdmin), { username: `${database}_${roleOf(name)}` }).href;
	return {
		place: { dataDir: places.newPath(), databases: postgres({ url: urlOf, layout: 'schema' }) },
		allow: (count: number) => administer(`alter database ${database} connection limit ${count}`),
		async query(text: string) {
			const client = new pg.Client(ofAdmin.href);
			await client.connect();
			return (await client.query(text).finally(() => client.end())).rows;
		},
	};
}

// The limits include a few sessions that have closed, and that the server still counts.
for (const { title, count, roleOf, forBackup, forRestore } of [
	{ title: 'one role', count: 14, roleOf: () => 'all', forBackup: 6, forRestore: 13 },
	{
		title: 'two roles',
		count: 6,
		roleOf: (name: string) => (/[024]/.test(name) ? 'even' : 'odd'),
		forBackup: 8,
		forRestore: 13,
	},
]) {
	test(`${count} services with ${title} need ${forBackup} connections for a backup, and ${forRestore} for a restore`, {
		skip,
	}, async () => {
		const names = Array.from({ length: count }, (_, index) => `s${index}`);
		const [wide, file] = [appOf(names), places.newPath()];
		const [source, target] = [await databaseFor(roleOf, names), await databaseFor(roleOf, names)];
		await migrateApp(wide, source.place);
		await source.query(
			names.map((name) => `insert into ${name}.notes values ('${name}');`).join(''),
		);
		await source.allow(forBackup);
		await backUp(wide, file, source.place);
		await target.allow(forRestore);
		await restore(wide, file, target.place);
		const all = names.map((name) => `(select text from ${name}.notes)`);
		assert.deepEqual(await target.query(`select array[${all}] as texts`), [{ texts: names }]);
	});
}

test('the migrations of 54 services need fewer connections than that', { skip }, async () => {
	const names = Array.from({ length: 54 }, (_, index) => `s${index}`);
	const { place, allow } = await databaseFor(() => 'all', names);
	await allow(50);
	await migrateApp(appOf(names), place);
	assert.deepEqual(await migrateApp(appOf(names), { ...place, check: true }), []);
});

test('a backup keeps all tables locked, but the indexes of only one service', {
	skip,
}, async () => {
	const names = ['a', 'b', 'c'];
	const { place, query } = await databaseFor(() => 'all', names);
	await migrateApp(appOf(names), place);
	await using opened = new AsyncDisposableStack();
	const { readers } = await openSource(appOf(names), place, opened);
	for (const reader of readers.values())
		for (const table of await reader.tables()) await reader.count(table);
	const locked = await query(`
		select relkind, count(distinct relnamespace)::int as services from pg_locks join pg_class on oid = relation
		where database = (select oid from pg_database where datname = current_database()) and relname in ('notes', 'notes_pkey')
		group by 1 order by 1`);
	assert.deepEqual(locked, [
		{ relkind: 'i', services: 1 },
		{ relkind: 'r', services: 3 },
	]);
});

test('a full server is reported with what the command needs', { skip }, async () => {
	const [one, file] = [appOf(['a']), places.newPath()];
	const { place, allow } = await databaseFor(() => 'all', ['a']);
	await migrateApp(one, place);
	await backUp(one, file, place);
	await allow(0);
	const code = 'FLOTILLA_DATABASE_UNAVAILABLE';
	await assert.rejects(backUp(one, places.newPath(), place), {
		code,
		message: /too many connections(?!.*PerProcess).*A backup needs/s,
	});
	await assert.rejects(restore(one, file, place), {
		code,
		message: /too many connections(?!.*PerProcess).*A restore needs/s,
	});
});
