import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtemp, mkdtempDisposable, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { PostgresConnection } from './connection.ts';
import { postgres } from './postgres-databases.ts';
import { StatementTexts } from './statement-texts.ts';
import { testServers } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const SERVICES = 6;
const CONNECTIONS = 25;

test('busy services of one process stay within its connections', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const prefix = `connections_${randomUUID().slice(0, 8)}_`;
	const dataDir = await mkdtemp(join(tmpdir(), 'connections-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const admin = connect(server ?? '', { max: 1, onnotice: () => {} });
	opened.defer(() => admin.end());
	const contracts = Array.from({ length: SERVICES }, (_, index) =>
		contract(`${prefix.replaceAll('_', '-')}${index}`, {
			version: 1,
			queries: { watch: {} },
			commands: { wait: {} },
		}),
	);
	const services = contracts.map((one) =>
		service(one, { migrations: [] }, ({ read, tx }) => ({
			queries: {
				watch: () => read(async (t) => void (await t.query('select pg_sleep(0.05)', []))),
			},
			commands: { wait: () => tx(async (t) => void (await t.run`select pg_sleep(0.05)`)) },
		})),
	);
	opened.defer(async () => {
		for (const { name } of contracts)
			await admin.unsafe(`drop schema if exists "${name.replaceAll('-', '_')}" cascade`);
	});
	const fleet = await run(app('busy', services), {
		dataDir,
		operations: false,
		logLevel: 'error',
		databases: postgres({ url: server ?? '', layout: 'schema' }),
		limits: { databaseConnectionsPerProcess: CONNECTIONS },
	});
	opened.defer(() => fleet.close());
	const options = { timeoutMs: 60_000 };
	const calls = contracts.flatMap((one) =>
		Array.from({ length: 20 }, (_, index) =>
			fleet.client(one)[index % 2 === 0 ? 'wait' : 'watch'](undefined, options),
		),
	);
	// A health check uses the reserved connection.
	await Promise.all([...calls, fleet.health()]);
	// Connections stay open after the load.
	const names = contracts.map(({ name }) => `flotilla ${name}`);
	const [row] = await admin`
		select count(*)::int as count from pg_stat_activity where application_name in ${admin(names)}`;
	assert.ok(row?.count > SERVICES && row?.count <= 20 + 1, `${row?.count} connections`);
});

test('a start warns if the pools of all processes exceed the connections of the server', {
	skip,
}, async (t) => {
	await using servers = await testServers(server ?? '');
	if (servers === undefined) return t.skip('the server binaries are elsewhere');
	const { url } = await servers.start(['max_connections=20']);
	await using opened = new AsyncDisposableStack();
	const problems: unknown[] = [];
	const logs = {
		write: ({ fields }: LogRecord) => void (fields.problem && problems.push(fields.problem)),
		flush: async () => {},
	};
	const notes = service(contract('notes', { version: 1 }), { migrations: [] }, () => ({}));
	for (const instance of ['first', 'second']) {
		assert.deepEqual(problems, []);
		const options = { databases: postgres({ url }), host: { ...nodeHost(), logs } };
		const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), instance)));
		opened.use(await run(app('notes', [notes]), { ...options, dataDir, operations: false }));
	}
	assert.match(String(problems), /may open 22 connections to 127\.0\.0\.1:\d+, which allows 17/);
});

test('a process that stalls in a migration loses its transaction', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const connection = await PostgresConnection.open({
		url: server ?? '',
		name: 'stalled',
		physicalName: `stalled_${randomUUID().slice(0, 8)}`,
		statementTimeoutMs: 30_000,
		settings: { idle_in_transaction_session_timeout: 2_000 },
		texts: new StatementTexts(),
	});
	opened.defer(() => connection.close());
	await connection.lock();
	Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 3_000);
	await assert.rejects(connection.commit(), { code: 'FLOTILLA_DATABASE_UNAVAILABLE' });
});

test('a process that stalls in a transaction loses its locks while others still wait', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const lock = {
		strings: ['select pg_advisory_xact_lock(hashtext(', '))::text'],
		values: [randomUUID()],
	};
	for (const name of ['stalled', 'waiting']) {
		const connection = await PostgresConnection.open({
			url: server ?? '',
			name,
			physicalName: name,
			statementTimeoutMs: 30_000,
			texts: new StatementTexts(),
		});
		opened.defer(() => connection.close());
		await connection.execute(lock, { readOnly: false, losses: 0 });
	}
});
