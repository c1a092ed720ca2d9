import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, isFlotillaError, type Service, service } from 'flotilla';
import { nodeHost, ServerDatabase } from 'flotilla/engine';
import { run } from 'flotilla/run';
import connect from 'postgres';
import { z } from 'zod';
import { postgres } from './postgres-databases.ts';

const server = process.env.FLOTILLA_POSTGRES_URL;
const skip = server === undefined && 'FLOTILLA_POSTGRES_URL is not set';

const Change = z.object({ id: z.int(), amount: z.int() });
const Amount = z.object({ amount: z.int() });
const account = {
	version: 1,
	queries: { total: { output: Amount } },
	commands: { change: { input: Change } },
} as const;
const Euros = contract('euros', account);
const Dollars = contract('dollars', account);
const Exchange = contract('exchange', {
	version: 1,
	commands: { toDollars: { input: Amount }, toEuros: { input: Amount } },
});
const migrations = [
	{ name: '0001', sql: 'create table accounts (id bigint primary key, amount bigint not null);' },
	{ name: '0002', sql: 'insert into accounts (id, amount) values (1, 0), (2, 0);' },
];

const accountsOf = (of: typeof Euros | typeof Dollars): Service =>
	service(of, { migrations }, ({ tx, read }) => ({
		queries: {
			total: () => read((t) => t.one(Amount)`select sum(amount) as amount from accounts`),
		},
		commands: {
			change: ({ id, amount }) =>
				tx(async (t) => {
					await t.run`update accounts set amount = amount + ${amount} where id = ${id}`;
				}),
		},
	}));

const exchange = service(
	Exchange,
	{ needs: { euros: Euros, dollars: Dollars }, migrations: [] },
	({ atomic, call }) => ({
		commands: {
			toDollars: ({ amount }) =>
				atomic(async () => {
					await call.euros.change({ id: 1, amount: -amount });
					await call.dollars.change({ id: 1, amount });
				}),
			toEuros: ({ amount }) =>
				atomic(async () => {
					await call.dollars.change({ id: 1, amount: -amount });
					await call.euros.change({ id: 1, amount });
				}),
		},
	}),
);

/** Opens the exchange, and the database of the euros a second time, like another process. */
async function open() {
	const opened = new AsyncDisposableStack();
	const prefix = `atomic_${randomUUID().slice(0, 8)}_`;
	const dataDir = await mkdtemp(join(tmpdir(), 'atomic-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const admin = connect(server ?? '', { max: 1, onnotice: () => {} });
	opened.defer(async () => {
		for (const name of ['euros', 'dollars', 'exchange'])
			await admin.unsafe(`drop schema if exists ${prefix}${name} cascade`);
		await admin.end();
	});
	const databases = postgres({ url: server ?? '', prefix, layout: 'schema' });
	const services = [accountsOf(Euros), accountsOf(Dollars), exchange];
	const options = { dataDir, databases, operations: false, logLevel: 'error' } as const;
	const fleet = await run(app('market', services), options);
	opened.defer(() => fleet.close());
	const euros = await databases.open('euros', { directory: '' });
	opened.defer(() => euros.close());
	const totals = async (): Promise<readonly number[]> => [
		(await fleet.client(Euros).total()).amount,
		(await fleet.client(Dollars).total()).amount,
	];
	return { fleet, euros, totals, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}

test('40 exchanges of one row at once all succeed', { skip }, async () => {
	await using market = await open();
	const { toDollars } = market.fleet.client(Exchange);
	await Promise.all(
		Array.from({ length: 40 }, () => toDollars({ amount: 1 }, { timeoutMs: 60_000 })),
	);
	assert.deepEqual(await market.totals(), [-40, 40]);
	assert.deepEqual(await market.euros.prepared(), []);
});

test('exchanges that lock each other out end soon, with or without an effect', {
	skip,
}, async () => {
	await using market = await open();
	const { toDollars, toEuros } = market.fleet.client(Exchange);
	const changes = [toDollars({ amount: 1 }), toEuros({ amount: 2 })];
	let moved = 0;
	for (const [index, end] of (await Promise.allSettled(changes)).entries()) {
		if (end.status === 'fulfilled') moved += index === 0 ? 1 : -2;
		else assert.ok(isFlotillaError(end.reason, 'FLOTILLA_DATABASE_CONTENTION'), String(end.reason));
	}
	assert.deepEqual(await market.totals(), [0 - moved, moved]);
});

test('while a row is in doubt, its writers are rejected in time, and queries continue', {
	skip,
}, async () => {
	await using market = await open();
	const { fleet, euros } = market;
	const lock = { strings: ['update accounts set amount = 7 where id = 1'], values: [] };
	await euros.prepare('nobody/1', (session) => session.query(lock));
	const { change, total } = fleet.client(Euros);
	// More than the service has connections.
	const writers = Array.from({ length: 12 }, () =>
		change({ id: 1, amount: 1 }).then(
			() => 'done',
			({ code, effect }) => `${code} ${effect}`,
		),
	);
	assert.deepEqual(await Promise.race([total(), ...writers]), { amount: 0 });
	const rejected = 'FLOTILLA_DATABASE_CONTENTION none';
	assert.equal(await Promise.race(writers), rejected);
	await euros.decide('nobody/1', 'commit');
	const done = (await Promise.all(writers)).filter((end) => end !== rejected);
	assert.ok(
		done.every((end) => end === 'done'),
		String(done),
	);
	assert.deepEqual(await total(), { amount: 7 + done.length });
});

test('the transaction of a call may wait for half of its 10 seconds, also within atomic', {
	skip,
}, async ({ mock }) => {
	await using market = await open();
	const { fleet } = market;
	const { prototype } = ServerDatabase;
	const spies = [mock.method(prototype, 'transaction'), mock.method(prototype, 'prepare')];
	const { clock } = nodeHost();
	const beforeMs = clock.monotonicMs();
	await fleet.client(Euros).change({ id: 1, amount: 1 });
	await fleet.client(Exchange).toDollars({ amount: 1 });
	const spentMs = clock.monotonicMs() - beforeMs;
	for (const spy of spies) {
		const limit = spy.mock.calls.map((call) => call.arguments[2]).find(Boolean);
		const errorMs = Math.abs((limit?.deadlineMs ?? Infinity) - beforeMs - 5_000);
		assert.ok(errorMs <= spentMs + 1, `${errorMs} ms`);
	}
});
