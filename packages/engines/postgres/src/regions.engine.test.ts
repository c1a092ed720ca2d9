import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, type Consistency, contract, service } from 'flotilla';
import { type Operation, Seen } from 'flotilla/internal';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';
import { openLink } from './testing-link.ts';
import { runAsAdministrator, type TestServers, testServers } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const options = {
	skip: server === undefined && 'FLOTILLA_POSTGRES_URL is not set',
	timeout: 120_000,
};

/** Longer than a test, so that no timeout can end a wait. */
const HOUR_MS = 3_600_000;

const Port = z.object({ port: z.int() });
const Places = contract('places', {
	version: 1,
	queries: {
		server: {
			input: z.object({ seconds: z.number() }),
			output: Port,
			auth: 'public',
			timeoutMs: HOUR_MS,
		},
	},
});
const migrations = [{ name: '0001', sql: 'create table places (id bigint)' }];
const places = service(Places, { migrations, database: { dialect: 'postgres' } }, ({ read }) => ({
	queries: {
		server: ({ seconds }) =>
			read((t) => t.one(Port)`select inet_server_port() as port from pg_sleep(${seconds})`),
	},
}));

/** A process beside a standby, with a link to the primary. */
async function besideStandby(servers: TestServers, signal: AbortSignal) {
	const opened = new AsyncDisposableStack();
	const primary = await servers.start();
	const standby = await servers.follow(primary);
	const link = await openLink(primary.port);
	const hosts = `127.0.0.1:${link.port},127.0.0.1:${standby.port}`;
	const url = `postgres://postgres@${hosts}/postgres?connect_timeout=3600`;
	const fleet = await run(app('places', [places]), {
		dataDir: join(servers.directory, 'fleet'),
		logLevel: 'error',
		operations: false,
		databases: postgres({ url, replicaUrl: standby.url, layout: 'schema' }),
		limits: { databaseConnections: 3, statementTimeoutMs: HOUR_MS },
	});
	opened.use(fleet);
	opened.use(link);
	/** Starts an instance that reads no standby. */
	const besidePrimary = () =>
		run(app('places', [places]), {
			dataDir: join(servers.directory, 'other'),
			logLevel: 'error',
			operations: false,
			databases: postgres({ url, layout: 'schema' }),
		});
	const operation = Places.operations.get('server') as Operation;
	/** Resolves with the port of the server that has responded, or with the code of an error. */
	const read = (
		consistency: Consistency,
		{ seen = new Seen(), seconds = 0, timeoutMs = HOUR_MS } = {},
	) =>
		fleet.invoke(operation, { seconds }, { consistency, seen, timeoutMs }).then(
			(result) => Port.parse(result).port,
			({ code }: { code: string }) => code,
		);
	/** The primary also gets the reads of a standby that a busy machine has delayed. */
	const until = async (consistency: Consistency, port: number): Promise<void> => {
		while ((await read(consistency, { timeoutMs: 10_000 })) !== port)
			await sleep(20, undefined, { signal });
	};
	const close = () => opened.disposeAsync();
	return {
		primary,
		standby,
		link,
		fleet,
		read,
		until,
		besidePrimary,
		[Symbol.asyncDispose]: close,
	};
}

test('a standby serves weak reads beside all that waits for its primary', options, async (t) => {
	await using servers = await testServers(server as string);
	if (servers === undefined) return t.skip('the server binaries are not on this machine');
	await using region = await besideStandby(servers, t.signal);
	const { standby, link, fleet, read } = region;
	await region.until('eventual', standby.port);
	{
		// The next read of this session may go to the standby, so it needs its position from any instance.
		await using other = await region.besidePrimary();
		const seen = new Seen();
		await other.invoke(Places.operations.get('server') as Operation, { seconds: 0 }, { seen });
		assert.ok(seen.positionIn('places') > 0);
	}
	link.cut();

	const ahead = () => Seen.parse(`v1 places=${Number.MAX_SAFE_INTEGER}`);
	const waits = [() => read('strong'), () => read('causal', { seen: ahead() })];
	for (const waitForPrimary of waits) {
		// The first response is a rejection, which shows that the queue of the primary is full.
		let first: unknown;
		while (first === undefined) {
			for (let count = 0; count < 20; count++) void waitForPrimary().then((one) => (first ??= one));
			await sleep(200, undefined, t);
		}
		assert.equal(first, 'FLOTILLA_OVERLOADED');
		for (const level of ['eventual', 'causal'] as const) await region.until(level, standby.port);
	}

	const state = async () => {
		const { ready, parts } = await fleet.health();
		return { ready, broken: parts.filter(({ ok }) => !ok).map(({ name }) => name) };
	};
	assert.deepEqual(await state(), { ready: true, broken: ['database places'] });
	await runAsAdministrator(
		standby.url,
		"select pg_terminate_backend(pid) from pg_stat_activity where application_name like 'flotilla%'",
	);
	await standby.kill();
	link[Symbol.dispose]();
	assert.deepEqual(await state(), { ready: false, broken: ['database places', 'standby places'] });
});

test('a promoted standby replaces a silent primary for good', options, async (t) => {
	await using servers = await testServers(server as string);
	if (servers === undefined) return t.skip('the server binaries are not on this machine');
	await using region = await besideStandby(servers, t.signal);
	const { primary, standby, link, read } = region;
	await region.until('eventual', standby.port);
	link.cut();
	// More than there are connections, so some wait for a response, some for a login, and some for their turn.
	const waiting = Array.from({ length: 30 }, () => read('strong'));
	await runAsAdministrator(standby.url, 'select pg_promote()');
	for (const outcome of await Promise.all(waiting)) assert.notEqual(outcome, primary.port);
	await region.until('strong', standby.port);

	// The former primary still accepts writes.
	link.heal();
	await runAsAdministrator(standby.url, 'alter system set default_transaction_read_only = on');
	await runAsAdministrator(standby.url, 'select pg_reload_conf()');
	while ((await read('strong')) === standby.port) await sleep(20, undefined, t);
	assert.equal(await read('strong'), 'FLOTILLA_DATABASE_UNAVAILABLE');
});

// On a starved machine a login may take so long that the primary counts as silent.
const whenCalm = { ...options, skip: options.skip || !process.env.FLOTILLA_FULL };

test(
	'a slow statement does not drive a process from its primary to a promoted standby',
	whenCalm,
	async (t) => {
		await using servers = await testServers(server as string);
		if (servers === undefined) return t.skip('the server binaries are not on this machine');
		await using region = await besideStandby(servers, t.signal);
		await region.until('eventual', region.standby.port);
		await runAsAdministrator(region.standby.url, 'select pg_promote()');
		assert.equal(await region.read('eventual'), region.standby.port);
		for (const seconds of [4, 0])
			assert.equal(await region.read('strong', { seconds }), region.primary.port);
	},
);
