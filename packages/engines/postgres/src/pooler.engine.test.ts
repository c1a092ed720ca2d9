import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { databaseSuite } from '@flotilla/conformance';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';
import { drop, freshName, open } from './testing-databases.ts';
import { startPooler, withoutPooler } from './testing-pooler.ts';
import { openPostgresProxy } from './testing-proxy.ts';
import { freePort, runAsAdministrator } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = (server === '' && 'FLOTILLA_POSTGRES_URL is not set') || withoutPooler;

const Note = z.object({ text: z.string() });
const queries = { all: { output: z.array(Note) } };
const Staff = contract('staff', {
	version: 1,
	queries,
	commands: { put: { input: Note } },
	events: { added: { data: Note, key: 'text' } },
});
const Guests = contract('guests', { version: 1, queries });

// Both services have a table of this name.
const migrations = [{ name: '0001', sql: 'create table notes (text text primary key)' }];
const hotel = app('hotel', [
	service(Staff, { migrations }, ({ tx, read }) => ({
		queries: { all: () => read((t) => t.all(Note)`select text from notes`) },
		commands: {
			put: (note) =>
				tx(async (t) => {
					await t.run`insert into notes (text) values (${note.text})`;
					t.emit.added(note);
				}),
		},
	})),
	service(Guests, { needs: { staff: Staff }, migrations }, ({ read }) => ({
		queries: { all: () => read((t) => t.all(Note)`select text from notes`) },
		on: {
			staff: {
				added: ({ text }, { t }) => t.run`insert into notes (text) values (${`re ${text}`})`,
			},
		},
	})),
]);

if (skip) test('PostgreSQL behind PgBouncer', { skip }, () => {});
else {
	const { url, [Symbol.asyncDispose]: stop } = await startPooler(server, 'pool_mode = transaction');
	after(stop);
	databaseSuite('PgBouncer in transaction mode', () =>
		open(url, { layout: 'schema', listenUrl: server }),
	);
}

/** Opens a database behind a pooler with one server connection. Its `write` is sent together with its COMMIT. */
async function openBehindPooler(opened: AsyncDisposableStack, serverUrl: string) {
	const settings = ['pool_mode = transaction', 'default_pool_size = 1', 'query_wait_timeout = 2'];
	const pooler = opened.use(await startPooler(serverUrl, ...settings));
	const { database, close } = await open(pooler.url, { layout: 'schema', listenUrl: server });
	opened.defer(close);
	await database.exclusive((t) => t.script('create table notes (text text)'));
	const strings = ['insert into notes (text) values (', ')'];
	const write = (text: string) =>
		database.transaction(async (t) => {
			await t.query({ strings, values: [text], isWrite: true });
		});
	await write('first');
	const notes = async () => {
		const table = `${database.name.replace('-', '_')}.notes`;
		return (await runAsAdministrator(server, `select text from ${table}`)).map(({ text }) => text);
	};
	return { pooler, write, notes };
}

describe('the effect of a transaction whose connection PgBouncer closes', { skip }, () => {
	const rejected = { code: 'FLOTILLA_DATABASE_UNAVAILABLE', effect: 'none' };

	test('is none if the pool had no free connection', async () => {
		await using opened = new AsyncDisposableStack();
		const { pooler, write, notes } = await openBehindPooler(opened, server);
		const neighbor = connect(pooler.url, { max: 1, prepare: false });
		opened.defer(() => neighbor.end());
		await neighbor.begin(() =>
			assert.rejects(write('second'), { ...rejected, message: /query_wait_timeout/ }),
		);
		assert.deepEqual(await notes(), ['first']);
	});

	test('is none if the pooler cannot log in to its server', async () => {
		await using opened = new AsyncDisposableStack();
		const { pooler, write, notes } = await openBehindPooler(opened, server);
		// Background work opens further connections after the first write. The pooler rejects at once only those that have logged in.
		await runAsAdministrator(pooler.url, 'select pg_sleep(0.2)');
		await write('again');
		await runAsAdministrator(pooler.url, 'select 1');
		await pooler.redirect(await freePort());
		// The first client waits for the login. The pooler rejects later ones at once.
		await assert.rejects(runAsAdministrator(pooler.url, 'select 1'));
		await assert.rejects(write('second'), { ...rejected, message: /server_login_retry/ });
		assert.deepEqual(await notes(), ['first', 'again']);
	});

	test('is unknown if the pooler loses its server', async () => {
		await using opened = new AsyncDisposableStack();
		const proxy = opened.use(await openPostgresProxy(server));
		const { write, notes } = await openBehindPooler(opened, proxy.url);
		proxy.breakAt('second', 'deliver and cut');
		await assert.rejects(write('second'), { code: 'FLOTILLA_COMMIT_UNKNOWN', effect: 'unknown' });
		assert.deepEqual(await notes(), ['first', 'second']);
	});
});

describe('PgBouncer', { skip, concurrency: true }, () => {
	for (const mode of ['session', 'transaction']) {
		for (const layout of ['database', 'schema'] as const) {
			test(`services keep their own data in ${mode} mode, with a ${layout} each`, async () => {
				await using opened = new AsyncDisposableStack();
				const prefix = `${freshName().replace('-', '_')}_`;
				opened.defer(async () => {
					for (const name of ['staff', 'guests']) await drop(server, layout, `${prefix}${name}`);
				});
				const { url } = opened.use(await startPooler(server, `pool_mode = ${mode}`));
				const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'pooler-')));
				const fleet = opened.use(
					await run(hotel, {
						dataDir: path,
						operations: false,
						logLevel: 'error',
						databases: postgres({ url, layout, prefix }),
						limits: { databaseConnections: 4 },
					}),
				);
				const texts = Array.from({ length: 30 }, (_, index) => `note ${index}`).sort();
				await Promise.all(texts.map((text) => fleet.client(Staff).put({ text })));
				while ((await fleet.client(Guests).all()).length < texts.length) await sleep(20);
				const sorted = (notes: readonly { text: string }[]) => notes.map(({ text }) => text).sort();
				assert.deepEqual(sorted(await fleet.client(Staff).all()), texts);
				assert.deepEqual(
					sorted(await fleet.client(Guests).all()),
					texts.map((text) => `re ${text}`),
				);
			});
		}
	}

	test('a shared session gets no settings from a service, and gives it none', async () => {
		await using pooler = await startPooler(
			server,
			'pool_mode = transaction',
			'default_pool_size = 1',
		);
		const { url } = pooler;
		await using opened = new AsyncDisposableStack();
		const { database, close } = await open(url, { layout: 'schema', listenUrl: server });
		opened.defer(close);
		const state = `select current_setting('search_path') as path, current_setting('statement_timeout') as timeout,
			current_setting('transaction_read_only') as read_only, current_setting('transaction_isolation') as isolation,
			(select count(*)::int from pg_prepared_statements where statement ~ '^(begin|commit)') as prepared,
			(select count(*)::int from pg_listening_channels()) as channels`;
		const statement = { strings: [state], values: [] };
		await runAsAdministrator(url, "set search_path = 'other'; set statement_timeout = '1h'");
		const before = await runAsAdministrator(url, state);
		await database.exclusive((t) => t.script('create table notes (text text)'));
		assert.deepEqual([...(await runAsAdministrator(url, state))], [...before]);
		// Until the names of a statement are looked up, the session is reset after it.
		await database.snapshot((t) => t.query(statement));
		await database.sharingObstacles?.();
		await runAsAdministrator(url, "set search_path = 'other'; set statement_timeout = '1h'");
		for (let times = 0; times < 3; times++) {
			const { rows } = await database.snapshot((t) => t.query(statement));
			assert.partialDeepStrictEqual(rows[0], {
				path: `"${database.name.replace('-', '_')}"`,
				timeout: '30s',
				read_only: 'on',
				isolation: 'serializable',
			});
		}
		assert.deepEqual([...(await runAsAdministrator(url, state))], [...before]);
	});

	test('without listenUrl, the instances of a service get its messages, and nothing of another service', async () => {
		await using pooler = await startPooler(server, 'pool_mode = transaction');
		await using opened = new AsyncDisposableStack();
		const [notes, others] = [freshName(), freshName()];
		for (const name of [notes, others])
			opened.defer(() => drop(server, 'schema', name.replace('-', '_')));
		const instanceOf = async (name: string) => {
			const databases = postgres({ url: pooler.url, layout: 'schema' });
			const database = await databases.open(name, { directory: '' });
			opened.defer(() => database.close());
			await database.exclusive((session) =>
				session.script(`create table if not exists flotilla_leases (
					name text primary key, holder text not null, renewal bigint not null)`),
			);
			const heard: string[] = [];
			let wake = (): void => {};
			database.onNotify((message) => {
				heard.push(message);
				wake();
			});
			/** Resolves with the messages up to this one. */
			const until = async (last: string): Promise<readonly string[]> => {
				while (!heard.includes(last)) await new Promise<void>((resolve) => (wake = resolve));
				return heard.splice(0);
			};
			assert.deepEqual(await until(''), ['']);
			return { database, until };
		};
		const [one, two] = [await instanceOf(notes), await instanceOf(notes)];
		const [other, another] = [await instanceOf(others), await instanceOf(others)];

		other.database.notify('elsewhere');
		assert.deepEqual(await another.until('elsewhere'), ['elsewhere']);
		const messages = ["it's", 'two\nlines', 'ü'.repeat(2_000), 'last'];
		for (const message of messages) one.database.notify(message);
		assert.deepEqual(await two.until('last'), messages);
		two.database.notify('reply');
		assert.deepEqual(await one.until('reply'), ['reply']);

		// The row cannot keep these.
		for (const letter of 'abc') one.database.notify(letter.repeat(4_000));
		assert.deepEqual(await two.until(''), ['']);

		one.database.notify('leaving');
		await one.database.close();
		assert.deepEqual(await two.until('leaving'), ['leaving']);
	});

	test('a listenUrl through which no notification arrives is rejected', async () => {
		await using pooler = await startPooler(server, 'pool_mode = transaction');
		const name = freshName();
		const databases = postgres({ url: pooler.url, listenUrl: pooler.url, layout: 'schema' });
		await assert.rejects(databases.open(name, { directory: '' }), {
			code: 'FLOTILLA_CONFIGURATION',
			message: /'listenUrl'/,
		});
		await drop(server, 'schema', name.replace('-', '_'));
	});
});
