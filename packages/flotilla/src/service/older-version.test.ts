import assert from 'node:assert/strict';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { isDeclaredError } from '../contract/declared-error.ts';
import { stream } from '../contract/definition.ts';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import { run } from '../run/run.ts';
import { app } from './app.ts';
import { olderVersion } from './older-version.ts';
import { service } from './service.ts';

const Sku = z.object({ sku: z.string() });
const OrderV1 = z.object({ id: z.string(), sku: z.string() });
const OrdersV1 = contract('orders', {
	version: 1,
	deprecated: { since: '2026-12-01' },
	queries: {
		count: { output: z.object({ count: z.int() }) },
		watch: { output: stream(z.object({ count: z.int() })) },
	},
	commands: { place: { input: Sku, output: OrderV1, errors: { soldOut: Sku } } },
});

const Skus = z.object({ skus: z.array(z.string().max(10)) });
const Order = z.object({ id: z.string(), skus: z.array(z.string()), at: z.string() });
const Orders = contract('orders', {
	version: 2,
	queries: {
		count: { output: z.object({ count: z.int(), openCount: z.int() }) },
		watch: { output: stream(z.object({ total: z.int() })) },
	},
	commands: { place: { input: Skus, output: Order, errors: { missing: Skus } } },
});

const orders = service(
	Orders,
	{ migrations: [{ name: '0001', sql: 'create table orders (id text primary key)' }] },
	({ tx, read }) => ({
		queries: {
			count: () =>
				read(async (t) => {
					const { count } = await t.one(
						z.object({ count: z.int() }),
					)`select count(*) as count from orders`;
					return { count, openCount: 0 };
				}),
			async *watch() {
				yield { total: 1 };
				yield { total: 2 };
			},
		},
		commands: {
			place: ({ skus }, { commandId: id, errors }) =>
				tx(async (t) => {
					if (skus.includes('gone')) throw errors.missing({ skus: ['gone'] });
					await t.run`insert into orders (id) values (${id})`;
					return { id, skus, at: 'now' };
				}),
		},
	}),
);

const orders1 = olderVersion(OrdersV1, Orders, {
	watch: { output: ({ total }) => ({ count: total }) },
	place: {
		input: ({ sku }) => ({ skus: [sku] }),
		output: ({ id, skus }) => ({ id, sku: skus.join() }),
		errors: { missing: ({ skus }, errors) => errors.soldOut({ sku: skus.join() }) },
	},
});

async function running() {
	const dataDir = await mkdtemp(join(tmpdir(), 'older-'));
	return run(app('shop', [orders, orders1]), { dataDir, logLevel: 'error' });
}

test('two versions of a contract share one state', async () => {
	await using fleet = await running();
	const [old, now] = [fleet.client(OrdersV1), fleet.client(Orders)];
	const placed = await old.place({ sku: 'mug' });
	assert.deepEqual(placed, { id: placed.id, sku: 'mug' });
	await now.place({ skus: ['mug', 'tea'] });
	assert.deepEqual(await old.count(), { count: 2 });
	const counts: number[] = [];
	for await (const { count } of old.watch()) counts.push(count);
	assert.deepEqual(counts, [1, 2]);
	assert.deepEqual(
		fleet.contracts.map(({ version }) => version),
		[2, 1],
	);
});

test('an idempotency key means the same command in both versions', async () => {
	await using fleet = await running();
	const [old, now] = [fleet.client(OrdersV1), fleet.client(Orders)];
	const key = { idempotencyKey: 'order 1' };
	const first = await old.place({ sku: 'mug' }, key);
	assert.deepEqual(await old.place({ sku: 'mug' }, key), first);
	assert.equal((await now.place({ skus: ['mug'] }, key)).id, first.id);
	assert.deepEqual(await now.count(), { count: 1, openCount: 0 });
	await assert.rejects(old.place({ sku: 'tea' }, key), (error) => {
		assert.ok(isFlotillaError(error, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED'));
		assert.equal(error.details.operation, 'orders@1/place');
		return true;
	});
	const place = OrdersV1.operations.get('place');
	assert.ok(place);
	let replays = 0;
	const caller = { idempotencyKey: 'order 1', onReplay: () => replays++ };
	const replayed = await fleet.invoke(place, { sku: 'mug' }, caller as never);
	assert.deepEqual(replayed, first, 'without the fields of the current version');
	assert.equal(replays, 1);
});

test('errors of the current version become those of the old one, and have the same effect', async () => {
	await using fleet = await running();
	const old = fleet.client(OrdersV1);
	await assert.rejects(old.place({ sku: 'gone' }), (error) => {
		assert.ok(isDeclaredError(error, 'soldOut'));
		assert.deepEqual([error.operation, error.data], ['orders@1/place', { sku: 'gone' }]);
		return true;
	});
	await assert.rejects(old.place({ sku: 'much longer than ten' }), (error) => {
		assert.ok(isFlotillaError(error, 'FLOTILLA_INPUT_INVALID'));
		assert.equal(error.effect, 'none');
		return true;
	});
});

test('calls of a deprecated version are counted by caller', async () => {
	const Shelf = contract('shelf', {
		version: 1,
		queries: { count: { output: z.object({ count: z.int() }) } },
	});
	const shelf = service(Shelf, { needs: { orders: OrdersV1 } }, ({ call }) => ({
		queries: { count: () => call.orders.count() },
	}));
	const dataDir = await mkdtemp(join(tmpdir(), 'older-'));
	await using fleet = await run(app('shop', [orders, orders1, shelf]), {
		dataDir,
		logLevel: 'error',
	});
	await fleet.client(OrdersV1).count();
	await fleet.client(Orders).count();
	await fleet.client(Shelf).count();
	const counted = fleet.telemetry.metrics
		.prometheusText()
		.split('\n')
		.filter((line) => line.startsWith('flotilla_deprecated_calls_total{'));
	const line = (caller: string): string =>
		`flotilla_deprecated_calls_total{rpc_service="orders@1",rpc_method="count",caller="${caller}"} 1`;
	assert.deepEqual(counted, [line('outside'), line('shelf')]);
});

test('a subscriber to an event that only an older version has is rejected', async () => {
	const event = { happened: { data: Sku, key: 'sku' } } as const;
	const Old = contract('shelf', { version: 1, events: event });
	const Now = contract('shelf', { version: 2 });
	const shelf = service(Now, { migrations: [] }, () => ({}));
	const Reader = contract('reader', { version: 1 });
	const reader = service(Reader, { needs: { shelf: Old }, migrations: [] }, () => ({
		on: { shelf: { happened: () => {} } },
	}));
	const dataDir = await mkdtemp(join(tmpdir(), 'older-'));
	await assert.rejects(
		run(app('shop', [shelf, olderVersion(Old, Now, {}), reader]), { dataDir }),
		/'reader' subscribes to shelf@1\/happened, and would not get it from version 2/,
	);
});

test('an older version that nothing can serve is rejected', () => {
	const invalid = (work: () => unknown, pattern: RegExp): void =>
		assert.throws(work, (error) => {
			assert.ok(isFlotillaError(error, 'FLOTILLA_SERVICE_INVALID'));
			assert.match(error.message, pattern);
			return true;
		});
	const Other = contract('others', { version: 2 });
	const Less = contract('orders', { version: 3 });
	invalid(() => olderVersion(contract('orders', { version: 1 }), Other, {}), /different contracts/);
	invalid(() => olderVersion(Other, contract('others', { version: 2 }), {}), /no older version/);
	invalid(() => olderVersion(OrdersV1, Less as never, {} as never), /no such query 'count'/);
	invalid(() => app('shop', [orders1]), /lacks the service of orders@2, which serves orders@1/);
	invalid(() => app('shop', [orders, orders]), /two services named 'orders'/);
	invalid(() => app('shop', [orders, orders1], { external: [OrdersV1] }), /has orders@1 twice/);
	assert.ok(app('shop', [orders], { external: [OrdersV1] }));
});

test('a value that both versions would convert needs a conversion', () => {
	const Price = z.object({ price: z.number().transform((euros) => euros * 100) });
	const Plain = z.object({ price: z.number(), sku: z.string().transform((sku) => sku.trim()) });
	const serving =
		(old: object, current: object, set: object = {}) =>
		() =>
			olderVersion(
				contract('prices', { version: 1, commands: { set: old } }),
				contract('prices', { version: 2, commands: { set: current } }),
				{ set } as never,
			);
	const parts = [
		[{ input: Price }, { input: Object }, /the input of 'set'/],
		[{ output: z.array(Price) }, { output: Object }, /the output of 'set'/],
		[{ errors: { low: Price } }, { errors: { low: Object } }, /the error 'low' of 'set'/],
	] as const;
	for (const [operation, conversion, message] of parts) {
		assert.throws(serving(operation, operation), { code: 'FLOTILLA_SERVICE_INVALID', message });
		assert.doesNotThrow(serving(operation, operation, conversion));
	}
	assert.doesNotThrow(serving({ input: Price }, { input: Plain }));
});
