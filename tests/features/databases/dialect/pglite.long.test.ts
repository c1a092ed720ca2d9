import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { existsSync, renameSync } from 'node:fs';
import { mkdtempDisposable } from 'node:fs/promises';
import { registerHooks } from 'node:module';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { app, contract, type Service, service } from 'flotilla';
import { type Databases, nodeHost } from 'flotilla/engine';
import { replicated } from 'flotilla/replication';
import { type RunOptions, run } from 'flotilla/run';
import { z } from 'zod';
import { Notes, Tickets } from './contracts.ts';
import { notes } from './notes.ts';
import { tickets } from './tickets.ts';

const newDirectory = () => mkdtempDisposable(join(tmpdir(), 'flotilla-dialect-'));

const start = (dataDir: string, one: Service, more: Partial<RunOptions> = {}) =>
	run(app('desk', [one, tickets]), { dataDir, logLevel: 'error', ...more });

const portableNotes = service(Notes, { migrations: [] }, () => ({
	queries: { similar: () => [] },
	commands: { add: () => {} },
}));

// Before the other tests, which load the package.
test('without its package, the start says what to install', async (t) => {
	const hooks = registerHooks({
		resolve: (specifier, context, next) =>
			next(specifier === '@flotilla/pglite' ? '@flotilla/absent' : specifier, context),
	});
	t.after(() => hooks.deregister());
	await using directory = await newDirectory();
	await assert.rejects(start(directory.path, notes()), {
		code: 'FLOTILLA_CONFIGURATION',
		message: /npm install --save-dev @flotilla\/pglite/,
	});
});

test('a service that declares PostgreSQL runs without a server', async (t) => {
	await using directory = await newDirectory();
	const { path } = directory;

	await t.test('and the start says that this is for development', () => {
		const script = fileURLToPath(import.meta.resolve('./killed-process.ts'));
		const { signal, stderr } = spawnSync(
			process.execPath,
			['--conditions=flotilla-src', script, path],
			{
				encoding: 'utf8',
			},
		);
		assert.equal(signal, 'SIGKILL', stderr);
		assert.match(stderr, /PGlite, which is for development only/);
	});

	await t.test('its commits survive a killed process, beside a service on SQLite', async () => {
		await using fleet = await start(path, notes());
		const found = await fleet.client(Notes).similar({ text: 'flotila' });
		assert.deepEqual(found, [{ text: 'flotilla', mood: 'glad' }]);
		assert.deepEqual(await fleet.client(Tickets).draw({ text: 'a' }), { id: 1 });
		assert.ok(existsSync(join(path, 'tickets.sqlite')));
		const again = nodeHost().databases.open('notes', {
			directory: path,
			declaration: { dialect: 'postgres' },
		});
		await assert.rejects(again, { code: 'FLOTILLA_DATABASE_IN_USE' });
	});

	await t.test('concurrent callers of `atomic` commit in all services or in none', async () => {
		const both = { input: z.object({ text: z.string(), fails: z.boolean() }) };
		const Desk = contract('desk', { version: 1, commands: { both } });
		const options = { needs: { notes: Notes, tickets: Tickets }, migrations: [] };
		const desk = service(Desk, options, ({ atomic, call }) => ({
			commands: {
				both: ({ text, fails }) =>
					atomic(async () => {
						await call.notes.add({ text });
						await call.tickets.draw({ text });
						if (fails) throw new Error('Changed my mind.');
					}),
			},
		}));
		const quiet = { dataDir: path, logLevel: 'error' } as const;
		await using fleet = await run(app('desk', [notes(), tickets, desk]), quiet);
		const calls = [false, true, false, true].map((fails) =>
			fleet.client(Desk).both({ text: fails ? 'rollback' : 'atomic', fails }),
		);
		const outcomes = (await Promise.allSettled(calls)).map(({ status }) => status);
		assert.deepEqual(outcomes, ['fulfilled', 'rejected', 'fulfilled', 'rejected']);
		assert.equal((await fleet.client(Notes).similar({ text: 'atomic' })).length, 2);
		assert.deepEqual(await fleet.client(Notes).similar({ text: 'rollback' }), []);
	});

	await t.test('no start ignores its data', async () => {
		const ignored = { code: 'FLOTILLA_DATA_MISMATCH', message: /'notes' is in \S+notes.pglite/ };
		await assert.rejects(start(path, portableNotes), ignored);
		const databases: Databases = {
			open: () => assert.fail('a database was opened'),
			inspect: async () => ({ location: 'a server', id: undefined }),
		};
		await assert.rejects(start(path, notes(), { databases }), ignored);
		renameSync(join(path, 'notes.pglite'), join(path, 'away'));
		await assert.rejects(start(path, notes()), /The database of 'notes' is missing/);
	});
});

test('PGlite does not start beside the SQLite file of the same service', async () => {
	await using directory = await newDirectory();
	await (await start(directory.path, portableNotes)).close();
	await assert.rejects(start(directory.path, notes()), {
		code: 'FLOTILLA_DATA_MISMATCH',
		message: /is in \S+notes.sqlite, but this start would use \S+notes.pglite/,
	});
});

test('an extension that PGlite lacks is rejected before its database is created', async () => {
	await using directory = await newDirectory();
	await assert.rejects(start(directory.path, notes({ extensions: ['postgis'] })), {
		code: 'FLOTILLA_CONFIGURATION',
		message: /PGlite has no extension 'postgis'/,
	});
	assert.ok(!existsSync(join(directory.path, 'notes.pglite')));
});

test('replicated databases reject a service that declares PostgreSQL', async () => {
	await using directory = await newDirectory();
	const databases = replicated({
		member: 'a',
		members: 'a=127.0.0.1:1,b=127.0.0.1:2,c=127.0.0.1:3',
	});
	await assert.rejects(start(directory.path, notes(), { databases }), {
		code: 'FLOTILLA_CONFIGURATION',
		message: /but replicated databases are SQLite/,
	});
});
