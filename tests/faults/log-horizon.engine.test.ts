// Writers commit in any order of their positions, and some fail. No reader may pass a position that can still commit.
import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import * as fc from 'fast-check';
import { app, contract, service } from 'flotilla';
import { aggregate } from 'flotilla/event-sourcing';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { testServers } from '../../packages/engines/postgres/src/testing-server.ts';
import type { Sql } from '../../packages/flotilla/src/database/statements/sql.ts';
import { readAllStreams } from '../../packages/flotilla/src/features/event-sourcing/streams.ts';
import { readPage } from '../../packages/flotilla/src/features/event-streaming/log-pages.ts';
import {
	positionBeforeTime,
	positionOfEvent,
	readHead,
} from '../../packages/flotilla/src/features/event-streaming/log-positions.ts';
import { readChangedKeys } from '../../packages/flotilla/src/features/events/store/changed-keys.ts';
import { deleteOldEvents } from '../../packages/flotilla/src/features/events/store/log-deletion.ts';
import { listEvents } from '../../packages/flotilla/src/features/events/store/log-listing.ts';
import { readEvents } from '../../packages/flotilla/src/features/events/store/unread-events.ts';
import type { SqlSession } from '../../packages/flotilla/src/host/database.ts';
import { nodeHost } from '../../packages/flotilla/src/node/node-host.ts';

const server = process.env.FLOTILLA_POSTGRES_URL ?? '';
const skip = server === '' && 'FLOTILLA_POSTGRES_URL is not set';

const Id = z.object({ id: z.string() });
const Orders = contract('orders', {
	version: 1,
	commands: { place: { input: Id } },
	events: { placed: { data: Id, key: 'id' } },
});
/** Gives the service the tables that the audit reads. */
const Book = aggregate('book', {
	state: Id,
	initial: { id: '' },
	events: { opened: Id },
	evolve: { opened: (_, opened) => opened },
});
const orders = service(Orders, { migrations: [], aggregates: [Book] }, ({ tx }) => ({
	commands: { place: (order) => tx((t) => t.emit.placed(order)) },
}));

async function until(isDone: () => Promise<unknown>): Promise<void> {
	while (!(await isDone()));
}

/** A running app with the log of `orders`, and connections that bypass it. */
async function openLog(opened: AsyncDisposableStack, url = server) {
	const prefix = `horizon_${randomUUID().slice(0, 8)}_`;
	const open = (at = url) => {
		const connection = { search_path: `${prefix}orders`, enable_seqscan: 'off', jit: 'off' };
		const client = connect(at, { max: 1, onnotice: () => {}, connection });
		opened.defer(() => client.end({ timeout: 0 }));
		const session: SqlSession = {
			query: async ({ strings, values }: Pick<Sql, 'strings' | 'values'>) => {
				const text = strings.reduce((before, part, index) => `${before}$${index}${part}`);
				const rows = await client.unsafe(text, values as never);
				return { rows: [...rows], changes: rows.count };
			},
		};
		return Object.assign(client, { session });
	};
	const admin = open();
	opened.defer(async () => {
		await admin.unsafe(`drop schema if exists ${prefix}orders, ${prefix}mail cascade`);
	});
	const seen: string[] = [];
	const options = { needs: { orders: Orders }, migrations: [] };
	const mail = service(contract('mail', { version: 1 }), options, () => ({
		on: { orders: { placed: ({ id }) => void seen.push(id) } },
	}));
	const start = async () => {
		const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'horizon-')));
		const databases = postgres({ url, layout: 'schema', prefix });
		return opened.use(
			await run(app('shop', [orders, mail]), { dataDir, databases, logLevel: 'error' }),
		);
	};
	const fleet = await start();
	await fleet.client(Orders).place({ id: 'first' });
	const [first] = await admin`select context from flotilla_log`;
	/** Begins a transaction that has taken positions for its events. */
	const append = async (writer: typeof admin, ids: readonly string[], isOfStream = false) => {
		await writer.unsafe('begin isolation level serializable');
		const rows = await writer`
			with taken as materialized (select flotilla_take_positions(${ids.length}, false) as last)
			insert into flotilla_log (position, id, event, ordering_key, key_hash, data, context, emitted_at_ms, stream, version)
			select last + ordinal, id, 'orders@1/placed', id, 0, json_build_object('id', id), ${first?.context},
				${Date.now()}, case when ${isOfStream} then id end, 1
			from unnest(${ids}::text[]) with ordinality as batch (id, ordinal), taken returning position`;
		return rows.map(({ position }) => Number(position));
	};
	const arrived = (id: string) => until(() => admin`select`.then(() => seen.includes(id)));
	return { admin, open, start, fleet, seen, append, arrived };
}

const events = ['orders/placed'];

/** The position up to which each reader goes. */
const readers: Readonly<Record<string, (session: SqlSession) => Promise<number | undefined>>> = {
	deliveries: async (session) =>
		(await readEvents(session, { reader: 'other', events, after: 0, count: 500 })).position,
	pages: async (session) => {
		const parts = { service: orders, crypto: nodeHost().crypto };
		return (await readPage(session, parts, { after: 0, events, count: 500 })).until;
	},
	head: async (session) => (await readHead(session)).position,
	'a start at a time': (session) => positionBeforeTime(session, Number.MAX_SAFE_INTEGER),
	'live queries': async (session) => (await readChangedKeys(session, 0)).head,
	operator: async (session) =>
		(await listEvents(session, { after: 0, count: 500 })).at(-1)?.position,
	audit: async (session) => (await readAllStreams(session, 0)).at(-1)?.event.position ?? 1,
};

test('every reader stays before the open writers, and gets all events in the end', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { admin, open, fleet, append } = await openLog(opened);
	await fleet.close();
	const writers = [open(), open(), open()].map((client) => ({ client, taken: [] as number[] }));
	const step = fc.record({
		writer: fc.nat(2),
		count: fc.integer({ min: 1, max: 3 }),
		luck: fc.nat(4),
	});
	const [last, settling] = [new Map<string, number>(), [] as Promise<unknown>[]];
	const settler = open();
	let [newest, ids] = [1, 0];
	const check = async (): Promise<void> => {
		const lowestOpen = Math.min(...writers.flatMap(({ taken }) => taken));
		for (const [name, read] of Object.entries(readers)) {
			const position = Number(await read(admin.session));
			assert.ok(position < lowestOpen, `${name} passes an open writer`);
			assert.ok(position >= (last.get(name) ?? 0), `${name} goes back`);
			last.set(name, position);
		}
	};
	const end = async (writer: (typeof writers)[number], commits: boolean): Promise<void> => {
		await writer.client.unsafe(commits ? 'commit' : 'rollback');
		if (commits) newest = Math.max(newest, ...writer.taken);
		writer.taken = [];
	};
	for (const { writer: index, count, luck } of await fc.sample(step, { seed: 90, numRuns: 60 })) {
		const writer = writers[index] as (typeof writers)[number];
		if (writer.taken.length > 0) await end(writer, luck > 0);
		else {
			writer.taken = await append(
				writer.client,
				Array.from({ length: count }, () => `e${ids++}`),
				true,
			);
			assert.ok(Math.min(...writer.taken) > newest);
		}
		if (luck === 1) settling.push(Promise.allSettled([settler`select flotilla_settle_log()`]));
		await check();
	}
	for (const writer of writers) await end(writer, true);
	await Promise.all([...settling, settler`select flotilla_settle_log()`]);
	await check();
	for (const [name, position] of last) assert.equal(position, newest, name);
});

for (const ending of ['commit', 'rollback']) {
	test(`a command does not wait for the ${ending} of a lower position, and its readers do`, {
		skip,
	}, async () => {
		await using opened = new AsyncDisposableStack();
		const { admin, open, fleet, seen, append, arrived } = await openLog(opened);
		const slow = open();
		await append(slow, ['slow']);
		await fleet.client(Orders).place({ id: 'quick' });
		const { waiting = '' } = await readHead(admin.session);
		assert.equal(await positionOfEvent(admin.session, waiting), undefined);
		assert.equal(await deleteOldEvents(admin.session, Number.MAX_SAFE_INTEGER), 0);
		await slow.unsafe(ending);
		await arrived('quick');
		if (ending === 'commit') await arrived('slow');
		assert.equal(seen.includes('slow'), ending === 'commit');
		assert.equal((await positionOfEvent(admin.session, waiting))?.position, 3);
	});
}

test('settling waits for the writers before it, and delays no later one', { skip }, async () => {
	await using opened = new AsyncDisposableStack();
	const { admin, open, fleet, append } = await openLog(opened);
	const [slow, settler] = [open(), open()];
	await append(slow, ['slow']);
	const [{ pid } = {}] = await settler`select pg_backend_pid() as pid`;
	const settled = settler`select flotilla_settle_log()`.execute();
	await until(
		async () => (await admin`select from pg_locks where pid = ${pid} and not granted`).length,
	);
	await fleet.client(Orders).place({ id: 'quick' });
	assert.equal((await readHead(admin.session)).position, 1);
	await slow.unsafe('rollback');
	await settled;
	assert.equal((await readHead(admin.session)).position, 3);
});

test('writers take turns while an earlier version delivers, which cannot write afterwards', {
	skip,
}, async () => {
	await using opened = new AsyncDisposableStack();
	const { admin, open, fleet, start, append } = await openLog(opened);
	await fleet.close();
	await admin`delete from flotilla_log_settled`;
	await admin`insert into flotilla_leases values ('delivery/old', 'old', 1)`;
	await start();
	const writer = open();
	const modeOfWriter = async (id: string) => {
		await append(writer, [id]);
		const [lock] = await writer`
			select mode from pg_locks where pid = pg_backend_pid() and locktype = 'advisory'
				and objid = 'flotilla_log'::regclass`;
		await writer.unsafe('commit');
		return lock?.mode;
	};
	assert.equal(await modeOfWriter('beside'), 'ExclusiveLock');
	await admin`select flotilla_lock_log()`;
	await admin`delete from flotilla_leases where name = 'delivery/old'`;
	await until(async () => (await admin`select from flotilla_log_settled`).length);
	assert.equal(await modeOfWriter('after'), 'ShareLock');
	await assert.rejects(admin`select flotilla_lock_log()`, /earlier version of Flotilla/);
});

test('a standby has the same horizon', { skip }, async (t) => {
	await using opened = new AsyncDisposableStack();
	const servers = opened.use(await testServers(server));
	if (servers === undefined) return t.skip('the binaries of the server are elsewhere');
	const primary = await servers.start(['fsync=off']);
	const { url } = await servers.follow(primary);
	const { open, fleet, append } = await openLog(opened, primary.url);
	const [slow, standby] = [open(), open(url)];
	await append(slow, ['slow']);
	await fleet.client(Orders).place({ id: 'quick' });
	await until(() =>
		standby`select from flotilla_log where position = 3`.then(
			({ length }) => length,
			() => 0,
		),
	);
	for (const [name, read] of Object.entries(readers))
		assert.equal(await read(standby.session), 1, name);
	await slow.unsafe('rollback');
	await until(async () => (await readHead(standby.session)).position === 3);
});
