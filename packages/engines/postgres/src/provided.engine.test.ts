import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { sql } from 'flotilla';
import { PostgresConnection } from './connection.ts';
import { keepsSessions } from './kept-sessions.ts';
import { StatementTexts } from './statement-texts.ts';
import { open } from './testing-databases.ts';
import { startPooler, withoutPooler } from './testing-pooler.ts';
import { openPostgresProxy } from './testing-proxy.ts';
import { runAsAdministrator as ask } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

const withParameter = (url: string, name: string, value: string): string =>
	`${url}?${name}=${encodeURIComponent(value)}`;

async function isPooled(url: string): Promise<boolean> {
	const names = { name: 'probe', physicalName: 'probe' };
	const connection = await PostgresConnection.open({
		...names,
		url,
		statementTimeoutMs: 30_000,
		texts: new StatementTexts(),
	});
	await connection.close();
	return connection.isPooled;
}

describe('a peer that invents the process id', { skip }, () => {
	test('is used like a server if it keeps sessions', async () => {
		using proxy = await openPostgresProxy(server);
		proxy.inventProcessIds();
		assert.equal(await isPooled(proxy.url), false);
		assert.equal(await isPooled(withParameter(proxy.url, 'pgbouncer', 'true')), true);
		await using opened = new AsyncDisposableStack();
		const subject = opened.adopt(await open(proxy.url, { layout: 'schema' }), (one) => one.close());
		const other = opened.adopt(await subject.openAnother?.(), (one) => one?.close());
		const heard = new Promise((resolve) => other?.onNotify((text) => text && resolve(text)));
		subject.database.notify('changed');
		assert.equal(await heard, 'changed');
		const query = sql`select current_schema() as name`;
		const { rows } = await subject.database.snapshot((session) => session.query(query));
		assert.equal(rows[0]?.name, subject.database.name.replace('-', '_'));
	});

	test('is a pooler if it shares them, whatever the URL says', {
		skip: withoutPooler,
	}, async () => {
		await using pooler = await startPooler(server, 'pool_mode = transaction');
		assert.equal(await isPooled(withParameter(pooler.url, 'pgbouncer', 'false')), true);
		const options = { url: pooler.url, name: 'probe' };
		for (let round = 0; round < 3; round++) assert.equal(await keepsSessions(options), false);
	});
});

describe('a timeout of the server', { skip }, () => {
	test('idle_session_timeout ends no connection', async () => {
		const url = withParameter(server, 'options', '-c idle_session_timeout=1s');
		await using opened = new AsyncDisposableStack();
		const { database } = opened.adopt(await open(url, { layout: 'schema' }), (one) => one.close());
		const query = sql`select pg_backend_pid() as pid`;
		const pid = async () => (await database.transaction((t) => t.query(query))).rows[0]?.pid;
		const first = await pid();
		await sleep(1_200);
		assert.equal(await pid(), first);
	});

	test('transaction_timeout ends no migration, and holds again after it', async (t) => {
		const [row] = await ask(server, "select current_setting('transaction_timeout', true) as value");
		if (row?.value === null) return t.skip('the server is older than PostgreSQL 17');
		const url = withParameter(server, 'options', '-c transaction_timeout=2s');
		await using opened = new AsyncDisposableStack();
		const { database } = opened.adopt(await open(url, { layout: 'schema' }), (one) => one.close());
		const session = opened.adopt(await database.openSession?.(), (one) => one?.close());
		await Promise.all([
			database.exclusive((locked) => locked.script('select pg_sleep(2.1)')),
			session?.run('select pg_sleep(2.1)'),
		]);
		const query = sql`select current_setting('transaction_timeout') as value`;
		assert.equal((await database.transaction((one) => one.query(query))).rows[0]?.value, '2s');
	});
});
