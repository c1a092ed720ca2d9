import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { postgres } from '@flotilla/postgres';
import { type App, app, contract, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { locks } from 'flotilla/locks';
import { type RunOptions, run } from 'flotilla/run';
import { byTenant } from 'flotilla/shards';
import { z } from 'zod';
import { Accounts, bank, callerOf } from './testing-bank.ts';
import { assertBooks } from './testing-shards.ts';

async function started(one: App, options: Partial<RunOptions> = {}) {
	await using stack = new AsyncDisposableStack();
	const { path } = stack.use(mkdtempDisposableSync(join(tmpdir(), 'shards-')));
	const errors: unknown[] = [];
	const host = {
		...nodeHost(),
		logs: { write: () => {}, flush: async () => {} },
		onHandlerError: (_: string, error: unknown) => void errors.push(error),
	};
	const fleet = stack.use(await run(one, { dataDir: path, host, ...options }));
	return Object.assign(stack.move(), { fleet, errors });
}

const Empty = contract('things', { version: 1 });

function withTables(sql: string, options?: Parameters<typeof byTenant>[0]): App {
	return app('things', [
		service(Empty, { migrations: [{ name: '0001', sql }], sharded: byTenant(options) }, () => ({})),
	]);
}

test('with one shard, a sharded app runs on SQLite', async () => {
	await using running = await started(bank());
	const { fleet } = running;
	const accounts = fleet.client(Accounts, callerOf('acme'));
	await accounts.deposit({ account: 'cash', id: '1' });
	await accounts.depositLater({ account: 'cash', id: '2', delayMs: 1 });
	// The first that this process hears of a tenant may be a signal.
	assert.equal(await fleet.client(Accounts).approve({ id: 'loan', tenant: 'globex' }), 'early');
	await fleet.client(Accounts, callerOf('globex')).requestLoan({ id: 'loan' });
	await assertBooks(fleet, 'acme', { cash: ['1', '2'] });
	await assertBooks(fleet, 'globex', { fees: ['loan'], loans: ['loan'] });
});

test('work that several shards could not do fails with one shard too', async () => {
	const Tricks = contract('tricks', {
		version: 1,
		queries: { count: {} },
		commands: { write: {}, again: {}, shared: {}, other: {}, both: {}, flow: {}, together: {} },
	});
	const migrations = [{ name: '0001', sql: 'create table rows (tenant text not null)' }];
	const options = { migrations, needs: { self: Tricks }, sharded: byTenant() };
	const tricks = service(Tricks, options, ({ read, tx, saga, atomic }) => ({
		queries: { count: () => read(async (t) => void (await t.query('select count(*) from rows'))) },
		commands: {
			write: () => tx(async (t) => void (await t.run`insert into rows values ('acme')`)),
			again: () => tx((t) => void t.enqueue.self.write()),
			flow: () => saga(async () => {}),
			shared: () => tx((t) => void t.enqueue.self.write(undefined, { key: 'k', allTenants: true })),
			other: () => tx(async (t) => void (await t.signal('id', 'name', null, { tenant: 'globex' }))),
			both: () =>
				tx((t) => {
					for (const tenant of ['a', 'b']) t.enqueue.self.write(undefined, { tenant, jobKey: 'k' });
				}),
			together: () => atomic(async () => {}),
		},
	}));
	await using running = await started(app('tricks', [tricks]));
	const nobody = running.fleet.client(Tricks);
	const acme = running.fleet.client(Tricks, { principal: { ...callerOf('acme').principal } });
	const cases = [
		[nobody.count, /SQL without a tenant/],
		[nobody.write, /SQL without a tenant/],
		[nobody.again, /a job without a tenant/],
		[nobody.flow, /sagas must belong to one tenant/],
		[nobody.both, /only one tenant/],
		[acme.shared, /jobs of all tenants/],
		[acme.other, /only one tenant/],
		[acme.together, /cannot use `atomic`/],
	] as const;
	for (const [call, reason] of cases) {
		await assert.rejects(call(), { code: 'FLOTILLA_HANDLER_FAILED' });
		assert.match(
			String(running.errors.pop()),
			new RegExp(`FLOTILLA_CROSS_SHARD.*${reason.source}`),
		);
	}
});

test('a start names each table and feature that cannot be sharded', async () => {
	const parent =
		'create table a (tenant text not null, id text not null, primary key (tenant, id));';
	const Shared = contract('things', {
		version: 1,
		events: { made: { data: z.object({ id: z.string() }), key: 'id', allTenants: true } },
	});
	const sharded = { migrations: [], sharded: byTenant() };
	const cases = [
		[withTables('create table a (id text)'), /table a has no column tenant/],
		[withTables('create table a (tenant text)'), /a\.tenant may be null/],
		[
			withTables('create table a (tenant text not null, id text primary key)'),
			/key a_pkey of a lacks tenant/,
		],
		[
			withTables(`${parent} create unique index by_id on a (lower(id))`),
			/key by_id of a lacks tenant/,
		],
		[
			withTables(
				'create table a (tenant text not null, id text primary key); create table b (tenant text not null, a text references a)',
				{
					uniquePerShard: ['a'],
				},
			),
			/foreign key from b to a lacks tenant/,
		],
		[
			withTables(`${parent} create table b (x text, y text, foreign key (x, y) references a)`, {
				unsharded: ['b'],
			}),
			/unsharded table b refers to a/,
		],
		[app('things', [service(Empty, { ...sharded, uses: [locks] }, () => ({}))]), /It uses locks/],
		[app('things', [service(Shared, sharded, () => ({}))]), /things@1\/made has `allTenants`/],
		[app('things', [service(Empty, { sharded: byTenant() }, () => ({}))]), /has no database/],
	] as const;
	for (const [one, message] of cases)
		await assert.rejects(started(one), { code: 'FLOTILLA_SERVICE_INVALID', message });
	await using _ = await started(
		withTables(
			`${parent} create table b (tenant text not null, a text, foreign key (tenant, a) references a); create table c (id text primary key)`,
			{
				unsharded: ['c'],
			},
		),
	);
});

test('the version that is not sharded returns after a rejected start, and while there is one shard', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'shards-'));
	const sql = 'create table a (tenant text not null, id text primary key)';
	const plain = app('things', [
		service(Empty, { migrations: [{ name: '0001', sql }] }, () => ({})),
	]);
	const start = async (one: App) =>
		(await started(one, { dataDir: directory.path })).disposeAsync();
	await start(plain);
	await assert.rejects(start(withTables(sql)), /lacks tenant/);
	await start(plain);
	await start(withTables(sql, { uniquePerShard: ['a'] }));
	await start(plain);
});

test('a wrong list of shards is rejected before any server is asked', async () => {
	const databases = postgres({ url: () => assert.fail('it was asked') });
	const cases = [
		[{ databases, shard: 2 }, /'shard' is 2, but the configured shards are 1\./],
		[{ databases, shards: { 0: { databases } } }, /numbers 1 to 1000/],
		[{ databases, shards: { 2: {} } }, /Shard 2 needs a server/],
		[{ databases, shards: { 1: { databases } } }, /Remove 'shards.1.databases'/],
		[{ databases, shards: { 1: { reserved: true } } }, /All shards are reserved/],
		[{ shards: { 2: { databases } } }, /a server for shard 1 too/],
	] as const;
	for (const [options, message] of cases)
		await assert.rejects(started(bank(), options), { code: 'FLOTILLA_CONFIGURATION', message });
	await assert.rejects(
		started(bank({ isSharded: false }), { databases, shards: { 2: { databases } } }),
		/no service has/,
	);
});
