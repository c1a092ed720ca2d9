import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const Id = z.object({ id: z.string() });
const Ids = z.object({ ids: z.array(z.string()) });
const Orders = contract('orders', {
	version: 1,
	commands: { place: { input: Id } },
	events: { placed: { data: Id, key: 'id' } },
});
const Mail = contract('mail', { version: 1, queries: { sent: { output: Ids } } });
const orders = service(Orders, { migrations: [] }, ({ tx }) => ({
	commands: { place: (order) => tx((t) => t.emit.placed(order)) },
}));
const migrations = [{ name: '0001', sql: 'create table sent (id text primary key)' }];
const mailWith = (check: (id: string) => void) =>
	service(Mail, { needs: { orders: Orders }, migrations }, ({ read }) => ({
		queries: {
			sent: async () => ({
				ids: (await read((t) => t.all(Id)`select id from sent order by id`)).map(({ id }) => id),
			}),
		},
		on: {
			orders: {
				placed: async ({ id }, { t }) => {
					check(id);
					await t.run`insert into sent (id) values (${id})`;
				},
			},
		},
	}));

async function openShop(opened: AsyncDisposableStack, prefix: string, check = (_id: string) => {}) {
	const dataDir = await mkdtemp(join(tmpdir(), 'log-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const databases = postgres({ url: server ?? '', prefix });
	const shop = app('shop', [orders, mailWith(check)]);
	const fleet = await run(shop, { dataDir, databases, logLevel: 'error' });
	return {
		place: (id: string) => fleet.client(Orders).place({ id }),
		arrived: async (...ids: readonly string[]) => {
			while (ids.some((id) => !sent.includes(id)))
				({ ids: sent } = await fleet.client(Mail).sent());
			return sent;
		},
		close: () => fleet.close(),
	};
}
let sent: readonly string[] = [];

/** Connects to another database of the same server. */
async function openElsewhere(opened: AsyncDisposableStack) {
	const name = `elsewhere_${randomUUID().slice(0, 8)}`;
	const admin = connect(server ?? '', { max: 1, onnotice: () => {} });
	await admin.unsafe(`create database ${name}`);
	const other = connect(server ?? '', { max: 1, database: name });
	opened.defer(async () => {
		await other.end({ timeout: 0 });
		await admin.unsafe(`drop database ${name} with (force)`);
		await admin.end();
	});
	return other;
}

function dropDatabases(prefix: string): () => Promise<void> {
	return async () => {
		const admin = connect(server ?? '', { max: 1, onnotice: () => {} });
		for (const name of ['orders', 'mail']) {
			await admin.unsafe(`drop database if exists ${prefix}${name} with (force)`);
		}
		await admin.end();
	};
}

test('an open transaction elsewhere on the server does not delay events', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const prefix = `log_${randomUUID().slice(0, 8)}_`;
	opened.defer(dropDatabases(prefix));
	const other = await openElsewhere(opened);
	const shop = await openShop(opened, prefix);
	opened.defer(shop.close);
	const writing = Promise.withResolvers<void>();
	const end = Promise.withResolvers<void>();
	const transaction = other.begin(async (sql) => {
		await sql`create table work (id int)`;
		writing.resolve();
		await end.promise;
	});
	await writing.promise;
	await shop.place('a');
	await shop.arrived('a');
	end.resolve();
	await transaction;
});

test('events that wait survive a dump and a restore into other databases', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const [from, to] = [1, 2].map(() => `log_${randomUUID().slice(0, 8)}_`) as [string, string];
	opened.defer(dropDatabases(from));
	opened.defer(dropDatabases(to));
	sent = [];
	const old = await openShop(opened, from, () => {
		throw new Error('the mail server is unavailable');
	});
	await old.place('a');
	await old.close();
	const urlOf = (database: string) =>
		Object.assign(new URL(server ?? ''), { pathname: database }).href;
	const admin = connect(server ?? '', { max: 1 });
	for (const name of ['orders', 'mail']) {
		await admin.unsafe(`create database ${to}${name}`);
		const dump = execFileSync('pg_dump', ['--no-owner', urlOf(`${from}${name}`)]);
		execFileSync('psql', ['--quiet', urlOf(`${to}${name}`)], { input: dump, stdio: 'pipe' });
	}
	await admin.end();
	const restored = await openShop(opened, to);
	opened.defer(restored.close);
	await restored.place('b');
	assert.deepEqual(await restored.arrived('a', 'b'), ['a', 'b']);
});

test('numbering a burst takes linear work, whatever the log had when the server made its plan', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const prefix = `burst_${randomUUID().slice(0, 8)}_`;
	opened.defer(dropDatabases(prefix));
	const shop = await openShop(opened, prefix);
	const log = opened.adopt(connect(server ?? '', { max: 1, database: `${prefix}orders` }), (one) =>
		one.end(),
	);
	// Records the statement that numbers events, and plans it as the platform's connections do.
	await log.unsafe(`
		create table said (statement text);
		create function say() returns trigger language plpgsql
			as 'begin insert into said values (current_query()); return null; end';
		create trigger say after update on flotilla_log execute function say();
		set enable_seqscan = off`);
	await shop.place(prefix);
	await shop.arrived(prefix);
	await shop.close();
	await log.unsafe(`prepare numbering as ${(await log`select statement from said`)[0]?.statement}`);
	const insert = (count: number, first: number | null) => log`
		insert into flotilla_log (position, id, event, ordering_key, data, context, emitted_at_ms)
		select n + ${first}::bigint, n, 'other', n, '{}', '{}', 0 from generate_series(1, ${count}) as n`;
	const [settled, burst] = [20_000, 1_000];
	for (const known of [0, 1, 20, settled]) {
		await log`truncate flotilla_log`;
		await insert(known, 0);
		await log.unsafe(`${known > 0 ? 'analyze flotilla_log;' : ''} execute numbering`);
		await insert(settled - known, known);
		await insert(burst, null);
		const plan = (
			await log.unsafe('explain (analyze, timing off) execute numbering').values()
		).join('\n');
		const steps = [...plan.matchAll(/(?:actual rows=|Filter: )([\d.]+)(?: loops=(\d+))?/g)];
		const most = Math.max(...steps.map(([, rows, loops = 1]) => Number(rows) * Number(loops)));
		assert.equal(most, burst, `planned with ${known} events:\n${plan}`);
	}
});
