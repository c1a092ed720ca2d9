import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, test } from 'node:test';
import { app, contract, service, sql } from 'flotilla';
import { type Database, type LogRecord, nodeHost, type SqlSession } from 'flotilla/engine';
import { resolveLimits } from 'flotilla/internal';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { type PostgresOptions, postgres } from './postgres-databases.ts';
import { startPooler, withoutPooler } from './testing-pooler.ts';
import { runAsAdministrator, type TestServers, testServers } from './testing-server.ts';

const given = process.env.FLOTILLA_POSTGRES_URL;
const servers: TestServers | undefined = given === undefined ? undefined : await testServers(given);
const skip = servers === undefined && 'FLOTILLA_POSTGRES_URL names no server on this machine';

/** A server with 100 connections. */
let adminUrl = '';
before(async () => {
	const settings = ['max_connections=100', 'max_prepared_transactions=100', 'fsync=off'];
	adminUrl = (await servers?.start(settings))?.url ?? '';
});
after(() => servers?.[Symbol.asyncDispose]());

/** Returns the URL of a new role that owns one database. */
async function plainRole(options = ''): Promise<string> {
	const name = `plain_${randomUUID().slice(0, 8)}`;
	await runAsAdministrator(adminUrl, `create role ${name} login ${options}`);
	await runAsAdministrator(adminUrl, `create database ${name} owner ${name}`);
	return Object.assign(new URL(adminUrl), { username: name, pathname: `/${name}` }).href;
}

const namesOf = (count: number): string[] => Array.from({ length: count }, (_, at) => `s${at}`);

/** Opens the databases of one process. Each has a table of the same name, with its own name in it. */
async function openAll(
	opened: AsyncDisposableStack,
	options: PostgresOptions,
	{ count = 12, databaseConnectionsPerProcess = 10 } = {},
): Promise<Database[]> {
	const engine = postgres({ layout: 'schema', ...options });
	const together = namesOf(count);
	const limits = resolveLimits({ databaseConnectionsPerProcess });
	const all: Database[] = [];
	for (const name of together) {
		const database = await engine.open(name, { directory: '', among: count, together, limits });
		all.push(opened.adopt(database, () => database.close()));
		await database.exclusive((t) =>
			t.script(`create table if not exists own (name text primary key, n bigint);
				create table if not exists flotilla_turn ();
				create table if not exists flotilla_leases (name text primary key, holder text, renewal bigint);
				insert into own values ('${name}', 0) on conflict do nothing`),
		);
	}
	return all;
}

async function sessionsOf(url: string): Promise<number> {
	const count = `select count(*) as n from pg_stat_activity where usename = '${new URL(url).username}'`;
	return Number((await runAsAdministrator(adminUrl, count))[0]?.n);
}

const readOwn = async (t: SqlSession) => (await t.query(sql`select name from own`)).rows[0]?.name;
const count = (t: SqlSession) => t.query(sql`update own set n = n + 1 returning name`);

for (const way of ['direct', 'transaction', 'session', 'a role with 5 connections'] as const) {
	const isPooled = way === 'transaction' || way === 'session';
	test(`no statement meets the session of another service: ${way}`, {
		skip: skip || (isPooled && withoutPooler),
	}, async () => {
		await using opened = new AsyncDisposableStack();
		const direct = await plainRole();
		const pooler = isPooled ? opened.use(await startPooler(direct, `pool_mode = ${way}`)) : null;
		const all = await openAll(opened, { url: pooler?.url ?? direct });
		if (way.startsWith('a role')) {
			const { username } = new URL(direct);
			await runAsAdministrator(adminUrl, `alter role ${username} connection limit 5`);
		}
		const rounds = 12;
		const work = async (database: Database, at: number): Promise<void> => {
			for (let round = 0; round < rounds; round++) {
				assert.equal((await database.transaction(count)).rows[0]?.name, database.name);
				assert.equal(await (database.reserved as Database).snapshot(readOwn), database.name);
				// The same name of a prepared statement has another text in each service.
				const own = at % 2 === 0 ? sql`select 0 as n` : sql`select 1 as n`;
				assert.equal(Number((await database.snapshot((t) => t.query(own))).rows[0]?.n), at % 2);
				if (round % 4 !== at % 4) continue;
				await database.transaction((t) =>
					t.query(sql`select set_config('search_path', 's0', false)`),
				);
			}
			const { rows } = await database.snapshot((t) => t.query(sql`select n from own`));
			assert.equal(Number(rows[0]?.n), rounds);
		};
		await Promise.all(all.map(work));
		if (!isPooled) assert.ok((await sessionsOf(direct)) <= 8 + 1);
	});
}

test('a temporary table of a migration hides no table of the next service', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const [first, ...others] = await openAll(opened, { url: await plainRole() });
	await first?.exclusive((t) => t.script("create temp table own as select 'left' as name"));
	for (const other of others) assert.equal(await other.snapshot(readOwn), other.name);
});

test('blocked services leave connections for others, for leases and for a decision', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const url = await plainRole();
	const all = await openAll(opened, { url }, { count: 24, databaseConnectionsPerProcess: 25 });
	const admin = opened.adopt(connect(adminUrl, { max: 1 }), (one) => one.end());
	let ended = 0;
	const block = async (databases: readonly Database[], waitingMin: number) => {
		const writes = [];
		for (const database of databases) await database.prepare('held', count);
		for (const database of databases) {
			for (let at = 0; at < 4; at++)
				writes.push(database.prepare(`${at}`, readAndLock).catch(() => ended++));
		}
		while ((await admin`select from pg_locks where not granted`).length < waitingMin);
		return writes;
	};
	const readAndLock = async (t: SqlSession) => {
		await count(t);
		throw new Error('rolled back');
	};
	const [few, rest] = [all.slice(0, 6), all.slice(6)];
	const writes = await block(few, 10);
	await Promise.all(rest.map((database) => database.transaction(count)));
	await Promise.all(few.map((database) => database.snapshot(readOwn)));
	// Now more services are blocked than there are connections.
	writes.push(...(await block(rest, 18)));
	await Promise.all(all.map((database) => database.reserved?.snapshot(readOwn)));
	assert.equal(ended, 0);
	await Promise.all(all.map((database) => database.decide('held', 'abort')));
	await Promise.all(writes);
});

test('exclusive transactions nest deeper than the pool is large', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const all = await openAll(opened, { url: await plainRole() });
	const nest = async ([database, ...rest]: readonly Database[]): Promise<unknown[]> =>
		database?.exclusive(async (t) => {
			const inner = await nest(rest);
			assert.equal(await database.snapshot(readOwn), database.name);
			return [await readOwn(t), ...inner];
		}) ?? [];
	assert.deepEqual(await nest(all), namesOf(12));
});

for (const isPooled of [false, true]) {
	test(`each service hears only its own notifications, also after a loss${isPooled ? ', through listenUrl' : ''}`, {
		skip: skip || (isPooled && withoutPooler),
	}, async () => {
		await using opened = new AsyncDisposableStack();
		const url = await plainRole();
		const pooler = isPooled && opened.use(await startPooler(url, 'pool_mode = transaction'));
		const options = pooler ? { url: pooler.url, listenUrl: url } : { url };
		const here = await openAll(opened, options, { count: 3 });
		const there = await openAll(opened, options, { count: 3 });
		const next = (database: Database, isWanted: (message: string) => boolean) =>
			new Promise((resolve) => database.onNotify?.((one) => isWanted(one) && resolve(one)));
		const exchange = async (): Promise<void> => {
			const heard = there.map((database) => next(database, (message) => message !== ''));
			for (const database of here) database.notify?.(database.name);
			assert.deepEqual(await Promise.all(heard), namesOf(3));
		};
		await exchange();
		const back = [...here, ...there].map((database) => next(database, (one) => one === ''));
		const ended = await runAsAdministrator(
			adminUrl,
			`select pg_terminate_backend(pid) from (select distinct pid from pg_locks join pg_stat_activity using (pid)
				where locktype = 'advisory' and usename = '${new URL(url).username}') as listeners`,
		);
		assert.equal(ended.length, 2);
		await Promise.all(back);
		await exchange();
	});
}

test('services with different roles share no connection', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const urls = [await plainRole(), await plainRole()];
	const url = (name: string) => urls[Number(name.slice(1)) % 2] as string;
	const all = await openAll(opened, { url }, { count: 20 });
	for (const database of [...all, ...all]) {
		const { rows } = await database.snapshot((t) =>
			t.query(sql`select current_user::text as role`),
		);
		assert.equal(rows[0]?.role, new URL(url(database.name)).username);
	}
});

function wideApp(size: number) {
	const contracts = namesOf(size).map((name) =>
		contract(name, { version: 1, commands: { add: {} } }),
	);
	const migrations = [{ name: '0001', sql: 'create table rows (n bigint)' }];
	const services = contracts.map((one) =>
		service(one, { migrations }, ({ tx }) => ({
			commands: { add: () => tx(async (t) => void (await t.run`insert into rows values (1)`)) },
		})),
	);
	return { contracts, wide: app('wide', services) };
}

test('two processes of a wide app work on a server with 100 connections', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const url = await plainRole();
	const { contracts, wide } = wideApp(process.env.FLOTILLA_FULL ? 100 : 12);
	const problems: unknown[] = [];
	const logs = {
		write: ({ fields }: LogRecord) => void (fields.problem && problems.push(fields.problem)),
		flush: async () => {},
	};
	const fleets = [];
	for (const instance of ['first', 'second']) {
		const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), instance)));
		const options = { dataDir, databases: postgres({ url }), host: { ...nodeHost(), logs } };
		fleets.push(opened.use(await run(wide, { ...options, operations: false })));
	}
	const calls = fleets.flatMap((fleet) =>
		contracts.map((one) => fleet.client(one).add(undefined, { timeoutMs: 60_000 })),
	);
	await Promise.all(calls);
	assert.deepEqual(problems, []);
	assert.ok((await sessionsOf(url)) <= 2 * (41 + 3));
});

test('services with their own databases that do not fit are told what helps', {
	skip,
}, async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'own'));
	const databases = postgres({ url: await plainRole('createdb connection limit 3'), prefix: 'o_' });
	await assert.rejects(run(wideApp(4).wide, { dataDir: data.path, databases, operations: false }), {
		message: /too many connections.*layout: 'schema'/,
	});
});

for (const [product, version] of [
	['CockroachDB', 'CockroachDB CCL v24.1.5 (x86_64-pc-linux-gnu)'],
	['YugabyteDB', 'PostgreSQL 15.2-YB-2.25.1.0-b0 on x86_64-pc-linux-gnu'],
]) {
	test(`${product} is rejected by name, even if it rejects our first query`, { skip }, async () => {
		const url = await plainRole();
		await runAsAdministrator(
			url,
			`create function version() returns text return '${version}';
			create function getdatabaseencoding() returns text return cast(1 / (random() * 0) as text);
			alter role current_user set search_path = public, pg_catalog`,
		);
		await assert.rejects(postgres({ url }).open('notes', { directory: '' }), {
			code: 'FLOTILLA_CONFIGURATION',
			message: new RegExp(`server is ${product}`),
		});
	});
}
