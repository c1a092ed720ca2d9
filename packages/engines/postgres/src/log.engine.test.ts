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

function dropDatabases(prefix: string, names = ['orders', 'mail']): () => Promise<void> {
	return async () => {
		const admin = connect(server ?? '', { max: 1, onnotice: () => {} });
		for (const name of names) {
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

/** A shop that has stopped, with a connection to the database of its log. */
async function openStopped(opened: AsyncDisposableStack) {
	const prefix = `log_${randomUUID().slice(0, 8)}_`;
	opened.defer(dropDatabases(prefix));
	const shop = await openShop(opened, prefix);
	await shop.place(prefix);
	await shop.arrived(prefix);
	await shop.close();
	const log = opened.adopt(connect(server ?? '', { max: 1, database: `${prefix}orders` }), (one) =>
		one.end(),
	);
	return { prefix, log };
}

test('numbering a burst takes linear work, whatever the log had when the server made its plan', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { log } = await openStopped(opened);
	await log`set enable_seqscan = off`;
	const insert = (count: number, isPending: boolean) => log`
		insert into flotilla_log (position, is_pending, id, event, ordering_key, data, context, emitted_at_ms)
		select case when not ${isPending} then nextval('flotilla_log_positions') end, case when ${isPending} then 1 end,
			n, 'other', n, '{}', '{}', 0
		from generate_series(1, ${count}) as n`;
	const [settled, burst] = [20_000, 1_000];
	for (const known of [0, 1, 20, settled]) {
		await log`truncate flotilla_log`;
		await insert(known, false);
		if (known > 0) await log`analyze flotilla_log`;
		// The server keeps a generic plan after five runs.
		await insert(6, true);
		for (let run = 0; run < 6; run++) await log`select flotilla_take_positions(0, false)`;
		await insert(settled - known, false);
		await insert(burst, true);
		const rowsRead = await log.begin(async (t) => {
			const count = async () => {
				const [row] =
					await t`select seq_tup_read + idx_tup_fetch as n from pg_stat_xact_user_tables where relname = 'flotilla_log'`;
				return Number(row?.n);
			};
			const before = await count();
			await t`select flotilla_take_positions(0, false)`;
			return (await count()) - before;
		});
		// Each pending event is found once, and updated by its key.
		assert.equal(rowsRead, 2 * burst, `planned with ${known} events`);
	}
});

test('a pending event is not overtaken, and a copy without its sequence continues the log', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { prefix, log } = await openStopped(opened);
	await log`update flotilla_log set position = 50`;
	const shop = await openShop(opened, prefix);
	opened.defer(shop.close);
	// As a prepared transaction leaves it, if its process crashes after the decision.
	await log`
		insert into flotilla_log (is_pending, id, event, ordering_key, data, context, emitted_at_ms)
		values (1, 'pending', 'other', 'first', '{}', '{}', 0)`;
	await shop.place('second');
	// A poll may number the pending event at the same time. The command then runs again, which leaves a gap.
	const rows =
		await log`select ordering_key from flotilla_log where position > 50 order by position`;
	assert.deepEqual(
		rows.map((row) => row.ordering_key),
		['first', 'second'],
	);
});

test('an earlier version rejects the start while it runs, and cannot write events afterwards', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { prefix, log } = await openStopped(opened);
	await log.unsafe(`
		delete from flotilla_migrations where name in ('flotilla-0030-positions-at-commit', 'flotilla-0031-pending-events', 'flotilla-0080-horizon');
		alter table flotilla_log drop is_pending, drop key_hash;
		alter table flotilla_parked drop key_hash;
		drop table flotilla_shares, flotilla_turn, flotilla_log_settled;
		drop sequence flotilla_log_positions;
		drop function flotilla_lock_log, flotilla_take_positions, flotilla_settle_log;
		insert into flotilla_leases values ('delivery', 'old', 1)`);
	const emit = (id: string) => log`
		insert into flotilla_log (position, id, event, ordering_key, data, context, emitted_at_ms)
		values (null, ${id}, 'orders@1/placed', ${id}, ${JSON.stringify({ id })}, '{}', 0)`;
	await emit('unnumbered');
	const renew = () =>
		log`update flotilla_leases set renewal = renewal + 1 where name = 'delivery'`.execute();
	const renewals = opened.use(setInterval(renew, 500));
	await assert.rejects(openShop(opened, prefix), {
		code: 'FLOTILLA_MIGRATION_FAILED',
		message: /an earlier version of Flotilla is running/,
	});
	clearInterval(renewals);
	await log`delete from flotilla_leases`;
	const shop = await openShop(opened, prefix);
	opened.defer(shop.close);
	await shop.arrived('unnumbered');
	await assert.rejects(emit('late'), /flotilla_log_needs_a_newer_version/);
});

test('events that need several statements keep their order', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const prefix = `log_${randomUUID().slice(0, 8)}_`;
	opened.defer(dropDatabases(prefix));
	const dataDir = await mkdtemp(join(tmpdir(), 'log-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const ids = Array.from({ length: 250 }, (_, id) => `${id}`);
	const Bulk = contract('orders', {
		version: 1,
		commands: { placeAll: {} },
		events: { placed: { data: Id.extend({ note: z.string() }), key: 'id' } },
	});
	const bulk = service(Bulk, { migrations: [] }, ({ tx }) => ({
		commands: {
			placeAll: () =>
				tx((t) => {
					for (const id of ids) t.emit.placed({ id, note: 'x'.repeat(10_000) });
				}),
		},
	}));
	const databases = postgres({ url: server ?? '', prefix });
	const fleet = opened.use(
		await run(app('shop', [bulk]), { dataDir, databases, logLevel: 'error' }),
	);
	await fleet.client(Bulk).placeAll();
	const log = connect(server ?? '', { max: 1, database: `${prefix}orders` });
	opened.defer(() => log.end());
	const rows =
		await log`select ordering_key from flotilla_log where position > 0 order by position`;
	assert.deepEqual(
		rows.map((row) => row.ordering_key),
		ids,
	);
});

test('two instances deliver in order to readers that share their reads, beside a parked key of one', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const prefix = `log_${randomUUID().slice(0, 8)}_`;
	const seen = { mail: [] as string[], search: [] as string[], stock: [] as string[] };
	const [keys, rounds] = [8, 10];
	// `stock` gets no event of its parked key.
	const deliveries = (3 * keys - 1) * rounds;
	const delivered = Promise.withResolvers<void>();
	opened.defer(dropDatabases(prefix, ['orders', ...Object.keys(seen)]));
	const readers = Object.entries(seen).map(([name, ids]) =>
		service(contract(name, { version: 1 }), { needs: { orders: Orders }, migrations: [] }, () => ({
			on: {
				orders: {
					placed: {
						retry: { maxAttempts: 1 },
						handler: ({ id }, { id: eventId }) => {
							if (name === 'stock' && id === '0') throw new Error('no such product');
							if (!ids.includes(`${id} ${eventId}`)) ids.push(`${id} ${eventId}`);
							if (Object.values(seen).flat().length === deliveries) delivered.resolve();
						},
					},
				},
			},
		})),
	);
	const start = async () => {
		const dataDir = await mkdtemp(join(tmpdir(), 'log-'));
		opened.defer(() => rm(dataDir, { recursive: true }));
		const databases = postgres({ url: server ?? '', prefix });
		const shop = app('shop', [orders, ...readers]);
		return opened.use(await run(shop, { dataDir, databases, logLevel: 'error' })).client(Orders);
	};
	const clients = [await start(), await start()];
	for (let round = 0; round < rounds; round++) {
		const placing = Array.from({ length: keys }, (_, id) =>
			clients[(id + round) % 2]?.place({ id: `${id}` }),
		);
		await Promise.all(placing);
	}
	await delivered.promise;
	const log = connect(server ?? '', { max: 1, database: `${prefix}orders` });
	opened.defer(() => log.end());
	const rows = await log`select ordering_key, id from flotilla_log order by position`;
	const emitted = rows.map((row) => `${row.ordering_key} ${row.id}`);
	const byKey = (ids: readonly string[]) => Object.groupBy(ids, (one) => one.charAt(0));
	assert.deepEqual(byKey(seen.mail), byKey(emitted));
	assert.deepEqual(byKey(seen.search), byKey(emitted));
	assert.deepEqual(byKey(seen.stock), byKey(emitted.filter((one) => !one.startsWith('0'))));
});
