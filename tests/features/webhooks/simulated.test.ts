import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { Webhooks } from '@flotilla/webhooks/contract';
import { webhookVerifier } from '@flotilla/webhooks/receive';
import { Orders, userOf } from './shop.ts';

const [shop, sharded] = [
	import.meta.resolve('./shop.ts'),
	import.meta.resolve('./sharded-shop.ts'),
];
const quiet = { seed: 1, instances: 1, faults: 'none' } as const;
const hourMs = 3_600_000;

async function customer(world: World, tenant: string): Promise<void> {
	const [url, secret] = [`https://${tenant}.example`, `whsec_${btoa(tenant.padEnd(24))}`];
	const verify = webhookVerifier(secret);
	const bodies = new Map<string, unknown>();
	world.double(url, async (request) => {
		const { id, payload } = await verify(request);
		assert.partialDeepStrictEqual(payload, { data: { id: tenant } });
		assert.deepEqual(payload, bodies.get(id) ?? payload);
		bodies.set(id, payload);
		return new Response(null, { status: 204 });
	});
	const [hooks, orders] = [
		world.client(Webhooks, userOf(tenant)),
		world.client(Orders, userOf(tenant)),
	];
	await world.retry(() => hooks.createEndpoint({ url, secret }, { idempotencyKey: 'hook' }));
	for (const n of [1, 2, 3, 4]) {
		await world.sleep(world.random.next() * 3_000);
		const order = { id: tenant, fails: n === 2 };
		await world.retry(() => orders.try.confirm(order, { idempotencyKey: `${n}` }));
	}
	world.eventually(`${tenant} has one message for each commit`, () => bodies.size === 3);
}

for (const [name, app] of Object.entries({ 'one database': shop, shards: sharded })) {
	test(`under faults on ${name}, each tenant gets its messages and no others`, async () => {
		const { failures } = await simulate(app, { seed: 1, instances: 2 }, async (world) => {
			await Promise.all([customer(world, 'acme'), customer(world, 'globex')]);
		});
		assert.deepEqual(failures, []);
	});
}

test('a sweep bounds the log, and disables an endpoint whose backlog outgrows it', async () => {
	const { failures } = await simulate(sharded, quiet, async (world) => {
		const url = 'https://acme.example';
		world.double(url, () => new Response(null, { status: 503 }));
		const hooks = world.client(Webhooks, userOf('acme'));
		const { id: endpointId } = await hooks.createEndpoint({ url });
		for (let n = 0; n < 6; n++) await hooks.send({ type: 'ping', data: {} });
		const states = async () =>
			(await hooks.listDeliveries({ endpointId })).items.map(({ state }) => state);
		await hooks.sweep();
		await world.sleep(10_000);
		assert.deepEqual(await states(), Array(6).fill('pending'));
		await world.skipTime(2 * hourMs);
		await world.sleep(10_000);
		assert.deepEqual(await states(), Array(5).fill('failed'));
		assert.partialDeepStrictEqual(
			world.rows('orders')`select reason from disabled where tenant = 'acme'`,
			[{ reason: 'backlog' }],
		);
	});
	assert.deepEqual(failures, []);
});

test('a replaced secret signs for one day', async () => {
	const { failures } = await simulate(shop, quiet, async (world) => {
		const [url, counts] = ['https://acme.example', [] as unknown[]];
		world.double(url, ({ headers }) => {
			counts.push(headers.get('webhook-signature')?.split(' ').length);
			return new Response(null, { status: 204 });
		});
		const hooks = world.client(Webhooks, userOf('acme'));
		const { id: endpointId } = await hooks.createEndpoint({ url });
		await hooks.rotateSecret({ endpointId });
		for (const hours of [23, 1]) {
			await world.skipTime(hours * hourMs);
			await world.retry(() =>
				hooks.send({ type: 'ping', data: {} }, { idempotencyKey: `${hours}` }),
			);
			await world.sleep(5_000);
		}
		assert.deepEqual(counts, [2, 1]);
	});
	assert.deepEqual(failures, []);
});

test('an endpoint that is deleted during a failing request gets no retry, and causes no warning', async () => {
	const { failures, warnings } = await simulate(
		shop,
		{ ...quiet, warnings: true },
		async (world) => {
			const url = 'https://acme.example';
			let count = 0;
			world.double(url, async () => {
				count++;
				await world.sleep(2_000);
				return new Response(null, { status: 503 });
			});
			const hooks = world.client(Webhooks, userOf('acme'));
			const { id: endpointId } = await hooks.createEndpoint({ url });
			await hooks.send({ type: 'ping', data: {} });
			await world.sleep(1_000);
			await hooks.deleteEndpoint({ endpointId });
			await world.sleep(10_000);
			assert.equal(count, 1);
		},
	);
	assert.deepEqual([...failures, ...warnings], []);
});

test('a generated workload finds nothing', async () => {
	const { failures, warnings } = await simulate(shop, { seed: 1 }, (world) => world.runWorkload());
	assert.deepEqual([...failures, ...warnings], []);
});
