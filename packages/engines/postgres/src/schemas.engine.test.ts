import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { app, contract, type Migration, type Service, service } from 'flotilla';
import type { DatabaseDeclaration, Databases } from 'flotilla/engine';
import { migrateApp, openAppDatabases } from 'flotilla/internal/run';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';
import { drop, freshName } from './testing-databases.ts';
import { startPooler, withoutPooler } from './testing-pooler.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';

const POSTGRES = { dialect: 'postgres' } as const;
const Count = z.object({ count: z.int() });
const NOTES = { name: '0001-notes', sql: 'create table notes (text text not null)' };

function notes(name: string, migrations: readonly Migration[], database?: DatabaseDeclaration) {
	const Notes = contract(name, { version: 1, commands: { add: { output: Count } } });
	const implementation = service(
		Notes,
		{ migrations, ...(database && { database }) },
		({ tx }) => ({
			commands: {
				add: () =>
					tx(async (t) => {
						await t.run`insert into notes (text) values ('a')`;
						return t.one(Count)`select count(*) as count from notes`;
					}),
			},
		}),
	);
	return { Notes, implementation };
}

/** Starts a service with a new data directory, adds a note, and returns the number of notes. */
async function add(databases: Databases, { Notes, implementation }: ReturnType<typeof notes>) {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-schemas-'));
	const options = { dataDir: directory.path, databases, logLevel: 'error' } as const;
	await using fleet = await run(app('desk', [implementation]), options);
	return (await fleet.client(Notes).add()).count;
}

async function migrate(databases: Databases, services: readonly Service[], check = false) {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-schemas-'));
	return await migrateApp(app('desk', services), { dataDir: directory.path, databases, check });
}

function urlOf(database: string): string {
	const url = new URL(server);
	url.pathname = database;
	return url.href;
}

async function query(url: string, text: string): Promise<readonly unknown[]> {
	const client = connect(url, { max: 1, onnotice: () => {} });
	const rows = await client.unsafe(text).finally(() => client.end());
	return rows.map((row) => Object.values(row)[0]);
}

/** The names of all that a schema holds. */
function contentOf(url: string, schema: string): Promise<readonly unknown[]> {
	const isInside = `= '"${schema}"'::regnamespace`;
	return query(
		url,
		`select relname from pg_class where relnamespace ${isInside}
		union select proname from pg_proc where pronamespace ${isInside} order by 1`,
	);
}

describe('a service that declares PostgreSQL', { skip: server === '' }, () => {
	const created: string[] = [];
	after(async () => {
		for (const name of created) await drop(server, 'database', name);
	});

	function freshDatabase(): string {
		created.push(freshName().replace('-', ''));
		return created.at(-1) as string;
	}

	/** A database that the platform has not created. */
	async function existingDatabase(): Promise<string> {
		const name = freshDatabase();
		await query(server, `create database ${name}`);
		return urlOf(name);
	}

	test('has its tables alone in public, and is rejected without its declaration', async () => {
		const name = freshDatabase();
		const databases = postgres({ url: server });
		const migrations = [
			{ name: '1', sql: 'create table notes (text varchar, at timestamptz default now())' },
		];
		assert.equal(await add(databases, notes(name, migrations, POSTGRES)), 1);
		assert.equal(await add(databases, notes(name, migrations, POSTGRES)), 2);
		assert.deepEqual(await contentOf(urlOf(name), 'public'), ['notes']);
		assert.ok((await contentOf(urlOf(name), 'flotilla')).includes('flotilla_migrations'));
		await assert.rejects(add(databases, notes(name, migrations)), {
			code: 'FLOTILLA_DATA_MISMATCH',
		});
	});

	for (const layout of ['database', 'schema'] as const) {
		test(`keeps the data from its time as a portable service, in the layout ${layout}`, async () => {
			const isShared = layout === 'schema';
			const name = isShared ? 'notes' : freshDatabase();
			const databases = postgres({ url: isShared ? await existingDatabase() : server, layout });
			assert.equal(await add(databases, notes(name, [NOTES])), 1);
			const later = { name: '2', sql: 'alter table notes add at timestamptz default now()' };
			assert.equal(await add(databases, notes(name, [NOTES, later], POSTGRES)), 2);
			assert.equal(await add(databases, notes(name, [NOTES])), 3);
		});
	}

	test('shares a schema only on purpose, and does not leave its tables behind', async () => {
		const databases = postgres({ url: await existingDatabase(), layout: 'schema' });
		assert.equal(await add(databases, notes('first', [NOTES], POSTGRES)), 1);
		await assert.rejects(add(databases, notes('second', [], POSTGRES)), {
			code: 'FLOTILLA_CONFIGURATION',
			message: /'second' would share the schema public/,
		});
		assert.equal(await add(databases, notes('second', [], { ...POSTGRES, schema: 'public' })), 2);
		await assert.rejects(
			add(databases, notes('first', [NOTES], { ...POSTGRES, schema: 'other' })),
			{
				code: 'FLOTILLA_DATA_MISMATCH',
				message: /are in the schema public/,
			},
		);
		assert.equal(await add(databases, notes('first', [NOTES], POSTGRES)), 3);

		const third = (schema: string) => notes('third', [NOTES], { ...POSTGRES, schema });
		await migrate(databases, [third('public').implementation], true);
		assert.equal(await add(databases, third('other')), 1, 'a mere check binds no schema');
	});

	test('leaves no parameter of a migration in its connection', async () => {
		await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-schemas-'));
		const own = notes('notes', [{ name: '1', sql: "set app.bypass = 'on'" }], POSTGRES);
		const databases = postgres({ url: await existingDatabase(), layout: 'schema' });
		await using opened = await openAppDatabases(app('desk', [own.implementation]), {
			dataDir: directory.path,
			databases,
		});
		await opened.migrate(opened.plans);
		const { database } = opened.plans[0] ?? assert.fail();
		const strings = ["select current_setting('app.bypass', true) as bypass"];
		const { rows } = await database.exclusive((session) => session.query({ strings, values: [] }));
		// A connection that has never seen the parameter has null.
		assert.equal(rows[0]?.bypass, '');
	});

	for (const isPooled of [false, true]) {
		const title = `migrates its own schema with the output of pg_dump${isPooled ? ', behind a pooler' : ''}`;
		test(title, { skip: isPooled && withoutPooler }, async () => {
			const direct = await existingDatabase();
			await using pooler = isPooled
				? await startPooler(direct, 'pool_mode = transaction')
				: undefined;
			const url = pooler?.url ?? direct;
			const dump = `
				SET row_security = off;
				SELECT pg_catalog.set_config('search_path', '', false);
				CREATE SCHEMA "notes";
				CREATE TABLE notes.notes (text text);`;
			const migrations = [
				{ name: '1', sql: dump },
				{ name: '2', sql: 'create table tags (name text)' },
				{ name: '3', sql: 'create table if not exists later (name text)', transaction: false },
			];
			const own = notes('notes', migrations, { ...POSTGRES, schema: 'notes' });
			const databases = postgres({ url, layout: 'schema' });
			await migrate(databases, [own.implementation]);
			const settings = "select current_setting('row_security') || current_setting('search_path')";
			assert.deepEqual(await query(url, settings), ['on"$user", public']);
			assert.equal(await add(databases, own), 1);
			assert.deepEqual(await contentOf(direct, 'notes'), ['later', 'notes', 'tags']);
			assert.deepEqual(await contentOf(direct, 'public'), []);
		});
	}

	test('leaves its tables to another tool, until a baseline takes them over', async () => {
		const url = await existingDatabase();
		const databases = postgres({ url, layout: 'schema' });
		const tags = { name: '0002-tags', sql: 'create table tags (name text)' };
		const managed = notes('notes', [NOTES, tags], { ...POSTGRES, managedElsewhere: true });
		await assert.rejects(add(databases, managed), /has none of them/);
		const pulled = [{ name: '1', sql: `/* ${NOTES.sql} */` }];
		await assert.rejects(
			add(databases, notes('notes', pulled, { ...POSTGRES, managedElsewhere: true })),
			/has none of them/,
		);
		await query(url, NOTES.sql);
		assert.equal(await add(databases, managed), 1);
		assert.deepEqual(await migrate(databases, [managed.implementation]), []);
		assert.deepEqual(await contentOf(url, 'public'), ['notes']);

		const own = notes('notes', [NOTES, tags], { ...POSTGRES, baseline: NOTES.name });
		const pending = await migrate(databases, [own.implementation], true);
		assert.deepEqual(
			pending.map(({ isBaselined }) => isBaselined),
			[true, undefined],
		);
		assert.equal(await add(databases, own), 2);
		assert.deepEqual(await contentOf(url, 'public'), ['notes', 'tags']);
		assert.equal(await add(databases, managed), 3);
	});

	test('finds and creates objects where the old application does', async () => {
		const url = await existingDatabase();
		const name = new URL(url).pathname.slice(1);
		await query(
			url,
			'create schema extensions; create function extensions.one() returns int return 1',
		);
		await query(url, `alter database ${name} set search_path = public, extensions`);
		const sql = `${NOTES.sql};
			create function archive() returns trigger language plpgsql as $$ begin
				create table if not exists archived (n int); perform one(); return null;
			end $$;
			create trigger archive after insert on notes execute function archive()`;
		const own = notes('notes', [{ name: '1', sql }], POSTGRES);
		assert.equal(await add(postgres({ url, layout: 'schema' }), own), 1);
		assert.deepEqual(await contentOf(url, 'public'), ['archive', 'archived', 'notes']);
	});

	test('does not start empty beside the tables that it should take over', async () => {
		const url = await existingDatabase();
		await query(url, NOTES.sql);
		const own = notes(freshName(), [NOTES], { ...POSTGRES, baseline: NOTES.name });
		await assert.rejects(add(postgres({ url }), own), {
			code: 'FLOTILLA_DATA_MISMATCH',
			message: /layout: 'schema'/,
		});
		await assert.rejects(
			add(postgres({ url, layout: 'schema' }), notes('notes', [NOTES], POSTGRES)),
			/database.baseline/,
		);
	});

	test('uses an enum value in the migration after the one that adds it', async () => {
		const migrations = [
			{
				name: '1',
				sql: "create type mood as enum ('sad'); create table notes (text text, mood mood)",
			},
			{ name: '2', sql: "alter type mood add value 'glad'" },
			{ name: '3', sql: "alter table notes alter mood set default 'glad'" },
		];
		const databases = postgres({ url: await existingDatabase(), layout: 'schema' });
		assert.equal(await add(databases, notes('notes', migrations, POSTGRES)), 1);
	});

	test('a service that declares SQLite is rejected before its database is created', async () => {
		const name = freshName().replace('-', '');
		await assert.rejects(
			add(postgres({ url: server }), notes(name, [NOTES], { dialect: 'sqlite' })),
			{
				code: 'FLOTILLA_CONFIGURATION',
				message: /declares the dialect 'sqlite'/,
			},
		);
		assert.deepEqual(
			await query(server, `select 1 from pg_database where datname = '${name}'`),
			[],
		);
	});
});
