import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { contract } from '../contract/contract.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Databases } from '../host/database.ts';
import type { Address } from '../host/network.ts';
import { staticRegistry } from '../host/registry.ts';
import { nodeHost } from '../node/node-host.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import { run } from './run.ts';

const Stock = contract('stock', { version: 1, queries: { count: {} } });
const Orders = contract('orders', { version: 1, queries: { list: {} } });
const stock = service(Stock, { migrations: [] }, () => ({ queries: { count: () => {} } }));
const orders = service(Orders, { needs: { stock: Stock } }, () => ({
	queries: { list: () => {} },
}));

async function temporaryDirectory(opened: AsyncDisposableStack): Promise<string> {
	const directory = await mkdtemp(join(tmpdir(), 'health-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	return directory;
}

test('a database that cannot write makes a process unready, and writing again makes it ready', async () => {
	await using opened = new AsyncDisposableStack();
	let isFull = false;
	const databases: Databases = {
		open: async (name, options) => {
			const database = await nodeHost().databases.open(name, options);
			const full = () => Promise.reject(new FlotillaError('FLOTILLA_DATABASE_FULL', 'Full.'));
			const { transaction } = database;
			database.transaction = (work) =>
				isFull ? full() : (transaction.call(database, work) as never);
			return database;
		},
	};
	const dataDir = await temporaryDirectory(opened);
	const fleet = opened.use(
		await run(app('shop', [stock]), { dataDir, databases, logLevel: 'error' }),
	);
	await fleet.ready();
	assert.deepEqual(await fleet.health(), {
		ready: true,
		parts: [{ name: 'database stock', ok: true }],
	});
	isFull = true;
	const reason = 'FLOTILLA_DATABASE_FULL';
	assert.deepEqual(await fleet.health(), {
		ready: false,
		parts: [{ name: 'database stock', ok: false, reason }],
	});
	isFull = false;
	assert.equal((await fleet.health()).ready, true);
});

const canMount = spawnSync('unshare', ['--mount', 'true']).status === 0;

test('a full disk makes a process unready', {
	skip: !canMount && 'needs the right to mount',
}, async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await temporaryDirectory(opened);
	const source = `
		import { writeFileSync, rmSync } from 'node:fs';
		import { app, contract, service } from 'flotilla';
		import { run } from 'flotilla/run';
		const Stock = contract('stock', { version: 1, queries: { count: {} } });
		const stock = service(Stock, { migrations: [] }, () => ({ queries: { count: () => {} } }));
		await using fleet = await run(app('shop', [stock]), { dataDir: '${directory}/data', logLevel: 'error' });
		await fleet.ready();
		const states = [];
		const look = async () => {
			await fleet.health(); // replaces the cached result
			const response = await fetch(fleet.operationsUrl + '/health/ready');
			states.push([response.status, (await response.json()).parts[0].reason]);
		};
		await look();
		try { for (let file = 0; ; file++) writeFileSync('${directory}/filler' + file, Buffer.alloc(65_536)); } catch {}
		await look();
		for (let file = 0; file < 200; file++) rmSync('${directory}/filler' + file, { force: true });
		await look();
		console.log(JSON.stringify(states));`;
	const script = `mount -t tmpfs -o size=8m none ${directory} && exec "$0" --conditions=flotilla-src --input-type=module -e "$1"`;
	const args = ['--mount', 'sh', '-c', script, process.execPath, source];
	const output = execFileSync('unshare', args, { encoding: 'utf8', cwd: import.meta.dirname });
	assert.deepEqual(JSON.parse(output), [
		[200, null],
		[503, 'FLOTILLA_DISK_FULL'],
		[200, null],
	]);
});

test('a needed service that cannot be reached makes a process unready, a gateway only when all are unavailable', async () => {
	await using opened = new AsyncDisposableStack();
	const shop = app('shop', [stock, orders]);
	const known: Record<string, Address[]> = { stock: [], orders: [] };
	const start = async (serve: readonly (keyof typeof known)[]) => {
		const dataDir = await temporaryDirectory(opened);
		const listen = { host: '127.0.0.1', port: 0 };
		const registry = { instancesOf: staticRegistry(known).instancesOf };
		const transport = { registry, listen, token: 'a secret of the test' };
		const fleet = opened.use(await run(shop, { dataDir, serve, transport, logLevel: 'error' }));
		for (const name of serve) known[name]?.push(fleet.address as Address);
		await fleet.ready();
		return fleet;
	};
	const first = await start(['stock']);
	const second = await start(['orders']);
	const gateway = await start([]);
	const [stockIsWell, ordersAreWell] = ['stock', 'orders'].map((name) => ({
		name: `service ${name}@1`,
		ok: true,
	}));
	assert.deepEqual(await second.health(), { ready: true, parts: [stockIsWell] });
	assert.deepEqual(await gateway.health(), { ready: true, parts: [stockIsWell, ordersAreWell] });
	await first.close();
	const stockIsUnavailable = { name: 'service stock@1', ok: false, reason: 'FLOTILLA_UNAVAILABLE' };
	assert.deepEqual(await second.health(), { ready: false, parts: [stockIsUnavailable] });
	assert.deepEqual(await gateway.health(), {
		ready: true,
		parts: [stockIsUnavailable, ordersAreWell],
	});
	await second.close();
	assert.equal((await gateway.health()).ready, false);
});
