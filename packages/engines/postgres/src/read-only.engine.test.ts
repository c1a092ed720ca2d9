import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { sql } from 'flotilla';
import type { Database } from 'flotilla/engine';
import { postgres } from './postgres-databases.ts';
import { startPooler, withoutPooler } from './testing-pooler.ts';
import { runAsAdministrator as ask, testServers } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

const REJECTION = { code: 'FLOTILLA_DATABASE_UNAVAILABLE', message: /accepts no writes/ };
const INSERT = 'insert into notes values (1)';
const insert = { strings: [INSERT], values: [] };

/** Sets the parameter by a reload, and waits until the server has told its sessions. */
async function setReadOnly(url: string, value: 'on' | 'off'): Promise<void> {
	await ask(url, `alter system set default_transaction_read_only = ${value}`);
	await ask(url, 'select pg_reload_conf()');
	const current = "select current_setting('default_transaction_read_only') as value";
	while ((await ask(url, current))[0]?.value !== value) await sleep(5);
}

/** Each kind of work. It does what it needs before the fence, and returns the rest. */
const kinds: Readonly<Record<string, (database: Database) => Promise<() => Promise<unknown>>>> = {
	'a transaction': async (database) => () => database.transaction((t) => t.query(insert)),
	'a transaction of the platform': async (database) => () =>
		database.transaction((t) => t.query(insert), 'read-committed'),
	'a renewal of a lease': async ({ reserved }) => {
		await reserved?.snapshot((t) => t.query(sql`select 1`));
		return async () => reserved?.transaction((t) => t.query(insert));
	},
	'a write whose error is caught': async (database) => () =>
		database.transaction((t) => t.query(insert).catch(() => {})),
	'a migration': async (database) => () => database.exclusive((t) => t.script(INSERT)),
	'a migration without a transaction': async (database) => {
		const session = await database.openSession?.();
		return async () => session?.run(INSERT).finally(() => session.close());
	},
	'a prepared transaction': async (database) => () =>
		database.prepare('late', (t) => t.query(insert)),
	'the decision of one': async (database) => {
		await database.prepare('early', (t) => t.query(insert));
		return () => database.decide('early', 'commit');
	},
	'a strong read': async (database) => () =>
		database.snapshot((t) => t.query(sql`select from notes`)),
};

describe('a server with default_transaction_read_only', { skip }, () => {
	test('gets no work from open connections, and is used again afterwards', async (t) => {
		await using servers = await testServers(server);
		if (servers === undefined) return t.skip('the server binaries are elsewhere');
		const { url } = await servers.start(['max_prepared_transactions=4', 'fsync=off']);
		await using pooler = withoutPooler
			? undefined
			: await startPooler(url, 'pool_mode = transaction');
		await ask(url, 'create schema notes; create table notes.notes (id bigint)');
		for (const [way, through] of Object.entries({ direct: url, pooled: pooler?.url })) {
			if (through === undefined) continue;
			const databases = postgres({ url: through, layout: 'schema' });
			for (const [kind, begin] of Object.entries(kinds)) {
				await t.test(`${way}: ${kind}`, async () => {
					await using opened = new AsyncDisposableStack();
					const database = await databases.open('notes', { directory: '' });
					opened.defer(() => database.close());
					await database.transaction((session) => session.query(sql`delete from notes`));
					const finish = await begin(database);
					await setReadOnly(url, 'on');
					try {
						await assert.rejects(finish(), REJECTION);
						await assert.rejects(databases.open('notes', { directory: '' }), REJECTION);
						assert.equal((await ask(url, 'select from notes.notes')).length, 0);
					} finally {
						await setReadOnly(url, 'off');
					}
					await database.decide('early', 'abort');
					await database.transaction((session) => session.query(insert));
				});
			}
		}
	});

	test('loses all connections to its successor after at most one rejected call', async (t) => {
		await using servers = await testServers(server);
		if (servers === undefined) return t.skip('the server binaries are elsewhere');
		const old = await servers.start(['fsync=off']);
		await ask(old.url, 'create schema notes; create table notes.notes (id bigint)');
		const next = await servers.follow(old);
		const url = `postgres://postgres@127.0.0.1:${old.port},127.0.0.1:${next.port}/postgres`;
		await using opened = new AsyncDisposableStack();
		const database = await postgres({ url, layout: 'schema' }).open('notes', { directory: '' });
		opened.defer(() => database.close());
		await database.reserved?.snapshot((session) => session.query(sql`select 1`));
		await database.snapshot((session) => session.query(sql`select 1`));
		const listensAgain = new Promise((resolve) => database.onNotify(resolve));
		await setReadOnly(old.url, 'on');
		await ask(next.url, 'select pg_promote()');
		// The connection that listens may have noticed it first.
		await database
			.snapshot((session) => session.query(sql`select 1`))
			.catch((error) => assert.match(error.message, REJECTION.message));
		await database.transaction((session) => session.query(insert));
		await database.reserved?.transaction((session) => session.query(insert));
		await listensAgain;
		assert.equal((await ask(old.url, 'select from notes.notes')).length, 0);
		assert.equal((await ask(next.url, 'select from notes.notes')).length, 2);
	});
});
