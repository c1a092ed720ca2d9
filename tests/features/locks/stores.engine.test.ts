import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { after, before, describe, test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { lockSuite } from '@flotilla/conformance';
import { etcd } from '@flotilla/etcd';
import { nodeHost } from 'flotilla/engine';
import { SqlLocks } from 'flotilla/locks';
import type { ReplicatedOptions } from 'flotilla/replication';
import { freePort } from '../../../benchmarks/src/load/ports.ts';
import { freeAddresses } from '../../../packages/flotilla/src/features/consensus/testing-group.ts';
import { testAuthority } from '../../../packages/flotilla/src/node/testing-certificates.ts';
import { optionsOf, type Site, serversOf, startInstance } from './testing-instance.ts';
import { engines, etcdCommand, LockServer, linkTo, retry } from './testing-servers.ts';

const postgresUrl = process.env.FLOTILLA_POSTGRES_URL;
const missing = 'needs its server and PostgreSQL: npm run test:all';
const patient = { ttlMs: 120_000, waitMs: 60_000 };

const postgresPort = (): number => Number(new URL(`${postgresUrl}`).port || 5432);
const openDatabase = (prefix: string) =>
	serversOf({ engine: 'PostgreSQL', port: postgresPort(), prefix }).databases.open('notes', {
		directory: '',
	});

const schemas = new AsyncDisposableStack();
after(() => schemas.disposeAsync());

function siteOf(engine: string, port: number): Site {
	const prefix = `locks_${randomUUID().slice(0, 8)}_`;
	schemas.defer(async () => {
		const database = await openDatabase(prefix);
		await database
			.exclusive((session) => session.script(`drop schema ${prefix}notes cascade`))
			.finally(() => database.close());
	});
	return { engine, port, prefix };
}

async function stoppedHolder(site: Site | ReplicatedOptions, ofHolder = site): Promise<void> {
	const script = fileURLToPath(import.meta.resolve('./late-holder.ts'));
	const args = ['--conditions=flotilla-src', script, JSON.stringify(ofHolder)];
	const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
	using _killed = { [Symbol.dispose]: () => child.kill('SIGKILL') };
	const exited = once(child, 'exit');
	const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
	await using instance = await startInstance(optionsOf(site));
	const lateToken = Number((await lines.next()).value);
	await instance.act(async ({ lock }) => {
		await using held = await retry(() => lock('stopped', patient));
		assert.ok(held.token > lateToken);
		// The successor has written nothing yet, so a fence that only remembered the highest token would be open.
		child.kill('SIGCONT');
		assert.equal((await lines.next()).value, 'effect none, aborted true');
		assert.deepEqual(await exited, [0, null]);
		await retry(() => instance.write('successor', held));
	});
	assert.deepEqual(await instance.notes(), ['late, not fenced', 'successor']);
}

async function partition(site: Site): Promise<void> {
	using link = await linkTo(site.port);
	await using near = await startInstance(optionsOf(site));
	await using far = await startInstance(optionsOf({ ...site, port: link.port }));
	await far.act(async ({ lock }) => {
		await using late = await retry(() => lock('cut', { ttlMs: 3_000 }));
		link.cut(true);
		await assert.rejects(lock('other', { waitMs: 1_000 }), {
			code: 'FLOTILLA_UNAVAILABLE',
			effect: 'none',
		});
		await near.act(async (tools) => {
			await using _held = await tools.lock('cut', patient);
			assert.equal(late.signal.reason?.code, 'FLOTILLA_LOCK_LOST');
		});
		link.cut(false);
		await retry(() => assert.rejects(far.write('late', late), { code: 'FLOTILLA_LOCK_LOST' }));
		await using _again = await retry(() => lock('other', patient));
	});
	assert.deepEqual(await near.notes(), []);
}

async function deadlock(site: Site): Promise<void> {
	await using one = await startInstance(optionsOf(site));
	await using other = await startInstance(optionsOf(site));
	const taken = Promise.withResolvers<void>();
	await one.act(async ({ lock }) => {
		await using _a = await lock('a', patient);
		const younger = other.act(async (tools) => {
			await using _b = await tools.lock('b', patient);
			taken.resolve();
			await assert.rejects(tools.lock('a', patient), /DEADLOCK.*'a', whose holder waits for 'b'/);
		});
		await taken.promise;
		await using _b = await lock('b', patient);
		await younger;
	});
}

async function tenants(site: Site): Promise<void> {
	await using instance = await startInstance(optionsOf(site));
	const [name, tenant] = ['界'.repeat(255), '../@ %界'];
	await instance.act(async ({ lock }) => {
		await using first = await retry(() => lock(name, { ttlMs: 120_000, tenant }));
		await using second = await lock(name, { ttlMs: 120_000, tenant: 'globex' });
		await assert.rejects(lock(name, { waitMs: 0, tenant }), { code: 'FLOTILLA_LOCK_BUSY' });
		await instance.write('first', first);
		await instance.write('second', second);
	});
	assert.deepEqual(await instance.notes(), ['first', 'second']);
}

/** The holder passes its fence, and then runs a slow statement while its lock runs out. */
async function slowCommit(site: Site): Promise<void> {
	await using instance = await startInstance(optionsOf(site));
	const caller = new AbortController();
	const fenced = Promise.withResolvers<void>();
	const slow = instance.act(async ({ lock, tx }) => {
		await using held = await retry(() => lock('slow', { ttlMs: 2_000 }));
		return tx(async (t) => {
			await t.fence(held);
			fenced.resolve();
			await t.run`insert into notes (note) select 'slow' from pg_sleep(4)`;
		});
	}, caller.signal);
	await Promise.race([fenced.promise, slow]);
	caller.abort();
	await instance.act(async ({ lock }) => {
		await using _held = await lock('slow', patient);
		assert.deepEqual(await instance.notes(), ['slow']);
	});
	await slow;
}

function underFaults(site: () => Site): void {
	describe('under faults', { concurrency: true, timeout: 180_000 }, () => {
		test('a holder that got SIGSTOP writes nothing behind its fence, and overlaps without one', () =>
			stoppedHolder(site()));
		test('a holder behind a partition learns of its loss before its successor begins', () =>
			partition(site()));
		test('the younger call of a deadlock between two instances fails', () => deadlock(site()));
		test('two tenants hold locks of the same name, each with its own fence', () => tenants(site()));
		test('a successor waits for the commit of a transaction that has passed its fence', () =>
			slowCommit(site()));
	});
}

describe('PostgreSQL', { skip: postgresUrl === undefined && missing }, () => {
	const site = () => siteOf('PostgreSQL', postgresPort());
	const opened = new AsyncDisposableStack();
	after(() => opened.disposeAsync());
	const shared = site();
	lockSuite('PostgreSQL', async () => {
		await using _migrated = await startInstance(optionsOf(shared));
		const database = opened.adopt(await openDatabase(shared.prefix), (one) => one.close());
		return new SqlLocks(database, nodeHost().clock);
	});
	underFaults(site);
});

test('a member of replicated SQLite that got SIGSTOP writes nothing behind its fence', {
	timeout: 180_000,
}, async () => {
	const members = await freeAddresses(['a', 'b', 'c']);
	const third = startInstance(optionsOf({ member: 'c', members }));
	await using _closed = { [Symbol.asyncDispose]: async () => (await third)[Symbol.asyncDispose]() };
	await stoppedHolder({ member: 'a', members }, { member: 'b', members });
});

test('etcd and its client check the certificates of each other', {
	skip: !engines.etcd?.isInstalled && missing,
}, async () => {
	await using server = new LockServer();
	const { authority: ca, issue } = testAuthority();
	const { certificate: cert, privateKey: key } = issue('IP:127.0.0.1');
	const tls = { ca, cert, key };
	for (const [file, text] of Object.entries(tls))
		writeFileSync(`${server.directory}/${file}`, text);
	const url = `https://127.0.0.1:${await freePort()}`;
	const flags = [
		'--client-cert-auth',
		'--trusted-ca-file=ca',
		'--cert-file=cert',
		'--key-file=key',
	];
	await server.start([...etcdCommand(url), ...flags], etcd({ endpoints: [url], tls }));
	for (const half of [{ ca }, { cert, key }]) {
		await assert.rejects(
			etcd({ endpoints: [url], tls: half })
				.openLocks('notes')
				.list(),
		);
	}
});

for (const [name, { isInstalled, keepsLocks, command, store }] of Object.entries(engines)) {
	describe(name, { skip: !(isInstalled && postgresUrl) && missing }, () => {
		const server = new LockServer();
		let port = 0;
		const restart = () => server.start(command(port), store(port));
		before(async () => {
			port = await freePort();
			await restart();
		});
		after(() => server[Symbol.asyncDispose]());

		lockSuite(name, () => store(port).openLocks('suite'));
		underFaults(() => siteOf(name, port));

		test('fences hold while a rollout moves the locks here from the database, or back', async () => {
			const site = siteOf(name, port);
			await using moved = await startInstance(optionsOf(site));
			await using unmoved = await startInstance({ databases: serversOf(site).databases });
			for (const [first, second] of [
				[unmoved, moved],
				[moved, unmoved],
			] as const) {
				await first.act(async ({ lock }) => {
					await using old = await lock('moved', patient);
					await second.act(async (tools) => {
						await using next = await tools.lock('moved', patient);
						await assert.rejects(first.write('old', old), { code: 'FLOTILLA_LOCK_LOST' });
						await second.write('next', next);
					});
				});
			}
		});

		test('a service without a database takes locks and leads', async () => {
			const led = Promise.withResolvers();
			await using instance = await startInstance(
				{ lockStore: store(port) },
				{ hasDatabase: false, elect: { chief: led.resolve } },
			);
			await led.promise;
			await instance.act(async ({ lock }) => (await lock('chief', patient)).release());
		});

		test('a process that stops withdraws its candidacy', async () => {
			const queues = store(port).openLocks('notes');
			await using _closed = { [Symbol.asyncDispose]: () => queues.close() };
			const count = async () =>
				(await queues.list()).filter((claim) => claim.name === 'election/heir').length;
			const start = () =>
				startInstance({ lockStore: store(port) }, { hasDatabase: false, elect: { heir() {} } });
			await using _leader = await start();
			await using candidate = await start();
			await retry(async () => assert.equal(await count(), 2));
			await candidate.fleet.close();
			assert.equal(await count(), 1);
		});

		test(`a killed server ${keepsLocks ? 'keeps' : 'forgets'} its locks; tokens grow, and fences hold`, async () => {
			await using instance = await startInstance({ lockStore: store(port) });
			await instance.act(async ({ lock }) => {
				await using old = await lock('killed', patient);
				await restart();
				await instance.act(async (tools) => {
					if (keepsLocks) {
						const busy = { code: 'FLOTILLA_LOCK_BUSY' };
						await retry(() =>
							assert.rejects(tools.lock('killed', { ...patient, waitMs: 0 }), busy),
						);
						await instance.write('old', old);
						await old.release();
					}
					await using next = await retry(() => tools.lock('killed', patient));
					assert.ok(next.token > old.token);
					if (!keepsLocks)
						await assert.rejects(instance.write('old', old), { code: 'FLOTILLA_LOCK_LOST' });
				});
			});
		});
	});
}
