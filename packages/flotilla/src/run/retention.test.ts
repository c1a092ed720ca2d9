import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import type { InvokeOptions } from '../call/call-context.ts';
import { contract } from '../contract/contract.ts';
import type { Clock } from '../host/clock.ts';
import { formatLimits } from '../host/format-limits.ts';
import { defaultLimits } from '../limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import { workLimits } from '../work/limits.ts';
import { run } from './run.ts';
import { invokeAsPlatform, madeNow } from './testing-origins.ts';

const hourMs = 3_600_000;
const Count = z.object({ count: z.int() });

const Counter = contract('counter', {
	version: 1,
	queries: { records: { output: Count } },
	commands: { count: { output: Count } },
});

/** A service that counts its runs and reads its records. */
const counter = service(
	Counter,
	{
		migrations: [
			{ name: '0001', sql: 'create table runs (one bigint primary key, count bigint not null)' },
		],
	},
	({ tx, read }) => ({
		queries: {
			records: () => read((t) => t.one(Count)`select count(*) as count from flotilla_once`),
		},
		commands: {
			count: () =>
				tx(
					(t) => t.one(Count)`
						insert into runs (one, count) values (1, 1)
						on conflict (one) do update set count = runs.count + 1 returning count`,
				),
		},
	}),
);

/** A clock that the test can advance, and whose sweep timer it can fire. */
class AdjustableClock implements Clock {
	aheadMs = 0;
	/** The error of the wall clock. */
	wrongMs = 0;
	sweep: () => void = () => {};
	readonly #clock: Clock = nodeHost().clock;

	wallMs() {
		return this.#clock.wallMs() + this.aheadMs + this.wrongMs;
	}

	monotonicMs() {
		return this.#clock.monotonicMs() + this.aheadMs;
	}

	defer(callback: () => void) {
		this.#clock.defer(callback);
	}

	detach<T>(work: () => T) {
		return this.#clock.detach(work);
	}

	setTimer(delayMs: number, callback: () => void) {
		if (delayMs !== workLimits.sweepIntervalMs) return this.#clock.setTimer(delayMs, callback);
		this.sweep = callback;
		return { keepAlive: () => {}, cancel: () => {} };
	}
}

async function open(idempotencyRetentionMs = defaultLimits.idempotencyRetentionMs) {
	const directory = await mkdtemp(join(tmpdir(), 'flotilla-retention-'));
	const clock = new AdjustableClock();
	const host = { ...nodeHost(), clock };
	const fleet = await run(app('retention', [counter]), {
		dataDir: directory,
		host,
		logLevel: 'error',
		limits: { idempotencyRetentionMs },
	});
	const client = fleet.client(Counter);
	return {
		clock,
		records: async () => (await client.records()).count,
		/** Returns the number of the run that the response comes from. */
		count: async (key: string | InvokeOptions) => {
			const options = typeof key === 'string' ? { idempotencyKey: key } : key;
			return Count.parse(await invokeAsPlatform(fleet, [Counter, 'count'], undefined, options))
				.count;
		},
		/** Runs the sweep, and returns after the next one is scheduled. */
		sweep: async () => {
			const { sweep } = clock;
			sweep();
			while (clock.sweep === sweep) await new Promise((resolve) => setImmediate(resolve));
		},
		async [Symbol.asyncDispose]() {
			await fleet.close();
			await rm(directory, { recursive: true });
		},
	};
}

test('a result is kept for 7 days, swept or not, and then the key is free again', async () => {
	for (const isSwept of [true, false]) {
		await using world = await open();
		const { clock, count, sweep } = world;
		assert.equal(await count('k'), 1);
		clock.aheadMs = defaultLimits.idempotencyRetentionMs - hourMs;
		if (isSwept) await sweep();
		assert.equal(await count('k'), 1);
		clock.aheadMs = defaultLimits.idempotencyRetentionMs + hourMs;
		if (isSwept) await sweep();
		assert.equal(await count('k'), 2);
		assert.equal(await count('k'), 2);
	}
});

test('a result outlives a wall clock that is a year off for some hours', async () => {
	const yearMs = 365 * 24 * hourMs;
	await using world = await open();
	const { clock, count, sweep } = world;
	assert.equal(await count('before'), 1);
	clock.wrongMs = yearMs;
	for (const hours of [0, 23]) {
		clock.aheadMs = hours * hourMs;
		await sweep();
		assert.equal(await count('before'), 1);
	}
	clock.wrongMs = -yearMs;
	assert.equal(await count('behind'), 2);
	clock.wrongMs = 0;
	await sweep();
	assert.deepEqual([await count('before'), await count('behind')], [1, 2]);
	// The clock stays, so it was right.
	clock.aheadMs += 25 * hourMs;
	await sweep();
	assert.deepEqual([await count('before'), await count('behind')], [1, 3]);
});

test('a call that the platform repeats after a long stop has no effect again', async () => {
	await using world = await open();
	const { clock, count } = world;
	for (const [index, kind] of (['service', 'job', 'schedule', 'step'] as const).entries()) {
		const key = { idempotencyKey: `flotilla:${kind}:1`, origin: { kind } };
		clock.aheadMs = 0;
		assert.equal(await count(key), index + 1);
		clock.aheadMs = defaultLimits.idempotencyRetentionMs + hourMs;
		assert.equal(await count(key), index + 1);
	}
});

test('a generated key is rejected when its result may be gone, and never runs again', async () => {
	await using world = await open();
	const { clock, count, sweep } = world;
	const key = madeNow(clock);
	assert.equal(await count(key), 1);
	clock.aheadMs = defaultLimits.idempotencyRetentionMs - hourMs;
	assert.equal(await count(key), 1);
	clock.aheadMs = defaultLimits.idempotencyRetentionMs + hourMs;
	await sweep();
	await assert.rejects(count(key), { code: 'FLOTILLA_IDEMPOTENCY_KEY_EXPIRED', effect: 'none' });
});

test('a short retention frees the keys of outside callers, and none that the platform repeats', async () => {
	await using world = await open(24 * hourMs);
	const { clock, count, sweep } = world;
	const remote = { peer: undefined, depth: 0, priority: undefined };
	const repeated: InvokeOptions[] = [
		...(['service', 'job', 'schedule', 'step'] as const).map((kind) => ({
			idempotencyKey: `flotilla:${kind}:1`,
			origin: { kind },
		})),
		{ idempotencyKey: 'of a handler', remote: { ...remote, depth: 1 } },
		{ idempotencyKey: 'of a subscriber', remote: { ...remote, priority: 'background' } },
	];
	const outside = { idempotencyKey: 'own', peer: undefined };
	const countAll = () => Array.fromAsync([...repeated, outside], count);
	assert.deepEqual(await countAll(), [1, 2, 3, 4, 5, 6, 7]);
	clock.aheadMs = 23 * hourMs;
	await sweep();
	assert.deepEqual(await countAll(), [1, 2, 3, 4, 5, 6, 7]);
	clock.aheadMs = formatLimits.idempotencyWindowMs - hourMs;
	await sweep();
	assert.deepEqual(await countAll(), [1, 2, 3, 4, 5, 6, 8]);
});

test('a generated key never runs again after a short retention has deleted its record', async () => {
	await using world = await open(24 * hourMs);
	const { clock, count, sweep } = world;
	const key = { ...madeNow(clock), peer: undefined };
	assert.equal(await count(key), 1);
	clock.aheadMs = 25 * hourMs;
	await sweep();
	await assert.rejects(count(key), { code: 'FLOTILLA_IDEMPOTENCY_KEY_EXPIRED', effect: 'none' });
});

test('a result under a key that is ahead of the clock is kept as long as the key is good', async () => {
	await using world = await open();
	const { clock, count, sweep } = world;
	clock.aheadMs = formatLimits.idempotencyKeyAheadMs - hourMs;
	const key = madeNow(clock);
	clock.aheadMs = 0;
	assert.equal(await count(key), 1);
	clock.aheadMs = defaultLimits.idempotencyRetentionMs + hourMs;
	await sweep();
	assert.equal(await count(key), 1);
});

test('a sweep takes what has expired, in as many steps as it needs, and leaves the rest', async () => {
	await using world = await open();
	const { clock, count, records, sweep } = world;
	const many = workLimits.sweepBatchSize + 100;
	await Promise.all(Array.from({ length: many }, (_, index) => count(`old ${index}`)));
	clock.aheadMs = defaultLimits.idempotencyRetentionMs / 2;
	for (let index = 0; index < 5; index++) await count(`young ${index}`);
	assert.equal(await records(), many + 5);
	clock.aheadMs = defaultLimits.idempotencyRetentionMs + hourMs;
	await sweep();
	assert.equal(await records(), 5);
});
