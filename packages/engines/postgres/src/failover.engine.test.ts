import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { app, contract, isFlotillaError, service } from 'flotilla';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';
import { type TestServer, testServers } from './testing-server.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

/** An event that was lost would be waited for without end. */
const TIMEOUT_MS = 120_000;

const CUSTOMERS = 8;
const ORDERS_BEFORE = 200;
const ORDERS_AFTER = 200;

const Order = z.object({ id: z.string() });
const Ids = z.object({ ids: z.array(z.string()) });
const Orders = contract('orders', {
	version: 1,
	queries: { all: { output: Ids } },
	commands: { place: { input: Order } },
	events: { placed: { data: Order, key: 'id' } },
});
const Mail = contract('mail', { version: 1, queries: { sent: { output: Ids } } });

// Without a unique index, so that an order that takes effect twice shows.
const migrations = [{ name: '0001', sql: 'create table entries (id text not null)' }];

const orders = service(Orders, { migrations }, ({ tx, read }) => ({
	queries: { all: async () => idsOf(await read((t) => t.all(Order)`select id from entries`)) },
	commands: {
		place: (order) =>
			tx(async (t) => {
				await t.run`insert into entries (id) values (${order.id})`;
				t.emit.placed(order);
			}),
	},
}));

const mail = service(Mail, { needs: { orders: Orders }, migrations }, ({ read }) => ({
	queries: { sent: async () => idsOf(await read((t) => t.all(Order)`select id from entries`)) },
	on: {
		orders: { placed: ({ id }, { t }) => t.run`insert into entries (id) values (${id})` },
	},
}));

const idsOf = (rows: readonly z.infer<typeof Order>[]) => ({
	ids: rows.map(({ id }) => id).sort(),
});

test('no acknowledged order is lost when the primary is killed and its standby takes over', {
	skip,
	timeout: TIMEOUT_MS,
}, async (t) => {
	await using servers = await testServers(server ?? '');
	if (servers === undefined) return t.skip('the server binaries are elsewhere');
	const primary = await servers.start();
	const standby = await servers.follow(primary);
	await replicateSynchronously(primary);

	// The standby comes first, so the start has to pass over it.
	const hosts = `127.0.0.1:${standby.port},127.0.0.1:${primary.port}`;
	const url = `postgres://postgres@${hosts}/postgres?target_session_attrs=read-write`;
	const dataDir = await mkdtemp(join(tmpdir(), 'failover-'));
	t.after(() => rm(dataDir, { recursive: true }));
	await using fleet = await run(app('failover', [orders, mail]), {
		dataDir,
		databases: postgres({ url }),
		limits: { databaseConnections: 4 },
		operations: false,
		logLevel: 'error',
	});

	const responded: string[] = [];
	let isOpen = true;
	const customers = Array.from({ length: CUSTOMERS }, async (_, customer) => {
		for (let count = 0; isOpen; count += 1) {
			const id = `${customer}-${count}`;
			await untilResponse(() => fleet.client(Orders).place({ id }, { idempotencyKey: id }));
			responded.push(id);
		}
	});
	const reach = async (count: number): Promise<void> => {
		while (responded.length < count) await Promise.race([sleep(20), ...customers]);
	};

	await reach(ORDERS_BEFORE);
	await primary.kill();
	const killedMs = performance.now();
	const servedByPrimary = responded.length;
	await promote(standby);
	await reach(servedByPrimary + 1);
	t.diagnostic(`first order after ${Math.round(performance.now() - killedMs)} ms`);
	await reach(servedByPrimary + ORDERS_AFTER);
	isOpen = false;
	await Promise.all(customers);

	responded.sort();
	assert.deepEqual((await fleet.client(Orders).all()).ids, responded);
	const sent = async () => (await fleet.client(Mail).sent()).ids;
	while ((await sent()).length < responded.length) await sleep(20);
	assert.deepEqual(await sent(), responded);
});

/** From then on, a COMMIT waits until the standby has it on its disk. */
async function replicateSynchronously({ url }: TestServer): Promise<void> {
	const admin = connect(url, { max: 1 });
	await admin`alter system set synchronous_standby_names = '*'`;
	await admin`select pg_reload_conf()`;
	for (let isSynchronous = false; !isSynchronous;) {
		const rows = await admin`select 1 from pg_stat_replication where sync_state = 'sync'`;
		isSynchronous = rows.length > 0;
	}
	await admin.end();
}

async function promote({ url }: TestServer): Promise<void> {
	const admin = connect(url, { max: 1 });
	await admin`select pg_promote()`;
	await admin.end();
}

async function untilResponse(call: () => Promise<unknown>): Promise<void> {
	for (;;) {
		try {
			await call();
			return;
		} catch (error) {
			const isUnavailable = isFlotillaError(error, 'FLOTILLA_DATABASE_UNAVAILABLE');
			if (!isUnavailable && !isFlotillaError(error, 'FLOTILLA_COMMIT_UNKNOWN')) throw error;
			await sleep(20);
		}
	}
}
