import assert from 'node:assert/strict';
import { once } from 'node:events';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { lockSuite } from '@flotilla/conformance';
import { etcd } from '@flotilla/etcd';
import { zookeeper } from '@flotilla/zookeeper';
import { app, contract, service } from 'flotilla';
import { adminClient, LocksAdmin } from 'flotilla/admin';
import { nodeHost } from 'flotilla/engine';
import { type HeldLock, locks, SqlLocks } from 'flotilla/locks';
import { run } from 'flotilla/run';
import { startInstance } from './testing-instance.ts';
import { retry } from './testing-servers.ts';

/** As docs/optional/locks.md states them. */
const lockLimits = { waiters: 1_000, locksPerInstance: 10_000, locksPerCall: 100 };

const patient = { ttlMs: 3_600_000, waitMs: 100_000 };
const overloaded = { code: 'FLOTILLA_OVERLOADED', effect: 'none' };
const times = <T>(length: number, make: (index: number) => T): T[] =>
	Array.from({ length }, (_, index) => make(index));

const host = nodeHost();
const migrated = await startInstance();
await migrated.fleet.close();
const database = await host.databases.open('notes', { directory: migrated.dataDir });
after(() => database.close().then(() => migrated[Symbol.asyncDispose]()));
const embedded = new SqlLocks(database, host.clock);
lockSuite('SQLite', () => embedded);

test('a returned transaction commits before its block releases the lock', async () => {
	await using instance = await startInstance();
	await instance.act(async ({ lock, tx }) => {
		await using held = await lock('report', patient);
		return tx(async (t) => {
			await t.run`insert into notes (note) values ('written')`;
			await t.fence(held);
		});
	});
	assert.deepEqual(await instance.notes(), ['written']);
});

test('invalid names and options are rejected, and those at the bounds are not', async () => {
	await using instance = await startInstance();
	await instance.act(async ({ lock, tx }) => {
		for (const name of ['', 'x'.repeat(256), 'a\0', '\ud800', 7 as never]) {
			await assert.rejects(lock(name), /TypeError: The name of the lock/);
		}
		for (const ttlMs of [999, 3_600_001, 1_000.5, NaN, '2000' as never]) {
			await assert.rejects(lock('a', { ttlMs }), /TypeError.*'ttlMs' is/);
		}
		for (const waitMs of [-1, NaN, Infinity])
			await assert.rejects(lock('a', { waitMs }), /TypeError.*'waitMs' is/);
		await assert.rejects(lock('a', { ttl: 1 } as never), /'ttl' is none of/);
		await assert.rejects(lock('a', { waitMs: 120_001 }), {
			code: 'FLOTILLA_DEADLINE_EXCEEDED',
			effect: 'none',
		});
		await assert.rejects(
			tx(() => lock('a')),
			{ code: 'FLOTILLA_CALL_IN_TX' },
		);
		await using _long = await lock('x'.repeat(255), patient);
		await using _short = await retry(() => lock('a', { ttlMs: 1_000, waitMs: 0 }));
	});
});

test("a fence rejects a copy, another service's lock and a released one, even if its error is ignored", async () => {
	await using instance = await startInstance();
	await using other = await startInstance();
	await instance.act(async ({ lock, tx }) => {
		const held = await lock('a', patient);
		await assert.rejects(instance.write('copy', { ...held, token: held.token + 1 }), /own 'lock'/);
		await assert.rejects(other.write('external', held), /own 'lock'/);
		await held.release();
		assert.ok(held.signal.aborted);
		const careless = tx(async (t) => {
			void t.fence(held);
			await t.run`insert into notes (note) values ('released')`;
		});
		await assert.rejects(careless, /'a' after its release/);
	});
	assert.deepEqual(await instance.notes(), []);
});

test("a fence rejects a part of 'atomic', which would commit after the release", async () => {
	const Part = contract('part', { version: 1, commands: { act: {} } });
	const Whole = contract('whole', { version: 1, commands: { act: {} } });
	const part = service(Part, { migrations: [], uses: [locks] }, ({ lock, tx }) => ({
		commands: {
			act: async () => {
				await using held = await lock('a');
				await assert.rejects(
					tx((t) => t.fence(held)),
					/cannot take part in 'atomic'/,
				);
			},
		},
	}));
	const whole = service(Whole, { needs: { part: Part }, migrations: [] }, ({ atomic, call }) => ({
		commands: { act: () => atomic(() => call.part.act()) },
	}));
	await using fleet = await run(app('both', [part, whole]), {
		dataDir: join(migrated.dataDir, 'both'),
		logLevel: 'error',
	});
	await fleet.client(Whole).act();
});

test('a call that asks for its own lock is in a deadlock', async () => {
	await using instance = await startInstance();
	await instance.act(async ({ lock }) => {
		await using _held = await lock('a', patient);
		await assert.rejects(lock('a', patient), {
			code: 'FLOTILLA_DEADLOCK',
			message: /waits for 'a', which this call holds/,
		});
	});
});

test('a lock that its handler forgot expires', async () => {
	await using instance = await startInstance();
	const forgotten = await instance.act(({ lock }) => retry(() => lock('a', { ttlMs: 1_000 })));
	await instance.act(({ lock }) => lock('a', patient));
	assert.equal(forgotten.signal.reason.code, 'FLOTILLA_LOCK_LOST');
});

test('a lock has 1,000 waiters, which operators see, and which leave with their callers', async () => {
	await using instance = await startInstance();
	const hasWaiters = async (count: number): Promise<void> => {
		const [lock] = (await adminClient(LocksAdmin, instance.fleet).list({})).items;
		assert.partialDeepStrictEqual(lock, {
			service: 'notes',
			kind: 'lock',
			name: 'a/b',
			holder: { token: 1 },
		});
		assert.equal(lock?.waiters.length, count);
	};
	await instance.act(({ lock }) => lock('a/b', patient));
	const callers = new AbortController();
	const cancelled = { code: 'FLOTILLA_CANCELLED', effect: 'none' };
	const waits = times(lockLimits.waiters / 100, () =>
		instance.act(
			({ lock }) => Promise.all(times(100, () => assert.rejects(lock('a/b', patient), cancelled))),
			callers.signal,
		),
	);
	await retry(() => hasWaiters(lockLimits.waiters));
	await assert.rejects(
		instance.act(({ lock }) => lock('a/b', patient)),
		overloaded,
	);
	callers.abort();
	await Promise.all(waits);
	await retry(() => hasWaiters(0));
});

test('a call has 100 locks, and an instance 10,000', async () => {
	await using instance = await startInstance();
	let held: HeldLock[] = [];
	for (let call = 0; call < lockLimits.locksPerInstance / lockLimits.locksPerCall; call++) {
		await instance.act(async ({ lock }) => {
			held = await Promise.all(
				times(lockLimits.locksPerCall, (index) => lock(`${call} ${index}`, patient)),
			);
			await assert.rejects(lock('more'), overloaded);
		});
	}
	await assert.rejects(
		instance.act(({ lock }) => lock('more')),
		overloaded,
	);
	await held[0]?.release();
	await instance.act(({ lock }) => lock('more', patient));
});

test('a leader that fails stands again, and the process waits for the end of the last one', async () => {
	const tokens: number[] = [];
	const led = Promise.withResolvers<void>();
	let rejection: unknown;
	await using instance = await startInstance(
		{},
		{
			elect: {
				chief: async ({ token, signal, tx }) => {
					if (tokens.push(token) === 1) throw new Error('the first term fails');
					await tx((t) => t.run`insert into notes (note) values ('led')`);
					led.resolve();
					await once(signal, 'abort');
					rejection = await tx(() => 'written').catch((error) => error.code);
				},
			},
		},
	);
	await led.promise;
	assert.deepEqual(await instance.notes(), ['led']);
	await instance.fleet.close();
	assert.equal(rejection, 'FLOTILLA_CANCELLED');
	assert.ok(Number(tokens[1]) > Number(tokens[0]));
});

test('locks and elections need a database or a store', async () => {
	const invalid = { code: 'FLOTILLA_SERVICE_INVALID' };
	await assert.rejects(startInstance({}, { hasDatabase: false, elect: { chief() {} } }), invalid);
	await assert.rejects(startInstance({}, { elect: { chief: 1 as never } }), invalid);
	await using instance = await startInstance({}, { hasDatabase: false });
	await assert.rejects(
		instance.act(({ lock }) => lock('a')),
		invalid,
	);
});

test('a store with an invalid address is rejected', () => {
	for (const configure of [
		() => etcd({ endpoints: [] }),
		() => etcd({ endpoints: ['localhost:2379'] }),
		() => etcd({ endpoints: ['http://localhost:2379'], tls: {} }),
		() => zookeeper({ servers: ['localhost:99999'] }),
		() => zookeeper({ servers: ['localhost:2181'], root: '/a/../b' }),
	]) {
		assert.throws(configure, { code: 'FLOTILLA_CONFIGURATION' });
	}
});
