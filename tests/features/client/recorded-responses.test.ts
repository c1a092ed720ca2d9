import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { app, contract, service } from 'flotilla';
import { httpClient } from 'flotilla/client';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';

const Id = z.object({ id: z.string() });
const Moment = z.codec(z.iso.datetime(), z.date(), {
	decode: (text) => new Date(text),
	encode: (date) => date.toISOString(),
});
const AT = '2026-01-01T00:00:00.000Z';

/** The deployed version: responses have no currency, and orders can be sold out. */
const before = {
	order: z.object({ id: z.string(), at: Moment }),
	errors: { soldOut: z.object({ sku: z.string() }) },
	note: undefined,
};
/**
 * The next version: responses have a currency, and the data of errors and the output of another
 * command changed.
 */
const after = {
	order: z.object({ id: z.string(), at: Moment, currency: z.string() }),
	errors: { soldOut: z.object({ sku: z.string(), left: z.int() }) },
	note: z.object({ text: z.string() }),
};

function version({ order, errors, note }: typeof before | typeof after) {
	const Orders = contract('orders', {
		version: 1,
		commands: {
			place: { input: Id, output: order, errors, http: 'POST /orders', auth: 'public' },
			note: { input: Id, ...(note && { output: note }), http: 'POST /notes', auth: 'public' },
		},
	});
	const orders = service(Orders, { migrations: [] }, () => ({
		commands: {
			place: ({ id }, call) => {
				if (id === 'none')
					throw (call.errors as { soldOut: (data: object) => Error }).soldOut({ sku: 'tea' });
				return { id, at: AT } as never;
			},
			note: () => undefined as never,
		},
	}));
	return { Orders, shop: app('shop', [orders]) };
}

test('responses that were recorded before a deployment are returned as they were given', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'recorded-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const logLevel = 'error';
	const dataDir = join(directory, 'orders');
	const keys = (name: string) => ({ idempotencyKey: name });
	const old = version(before);
	{
		await using fleet = await run(old.shop, { dataDir, logLevel });
		const client = fleet.client(old.Orders);
		await client.place({ id: 'a' }, keys('placed'));
		await client.try.place({ id: 'none' }, keys('rejected'));
		await client.note({ id: 'a' }, keys('noted'));
	}
	const next = version(after);
	const listen = { host: '127.0.0.1', port: 0 };
	const token = 'a secret of the test';
	const transport = { registry: staticRegistry({}), listen, token };
	const fleet = opened.use(await run(next.shop, { dataDir, logLevel, transport }));
	const registry = staticRegistry({ orders: [fleet.address as NonNullable<typeof fleet.address>] });
	const front = opened.use(
		await run(next.shop, {
			dataDir: join(directory, 'front'),
			logLevel,
			serve: [],
			transport: { registry, token },
		}),
	);
	for (const one of [fleet, front]) {
		const server = opened.use(await gateway(one, { port: 0 }));
		const clients = [
			one.client(next.Orders),
			httpClient(next.Orders, { baseUrl: server.url, attemptsMax: 1 }),
		];
		for (const client of clients) {
			const order = await client.place({ id: 'a' }, keys('placed'));
			assert.equal(order.id, 'a');
			const rejected = await client.try.place({ id: 'none' }, keys('rejected'));
			assert.deepEqual(!rejected.ok && [rejected.error.code, rejected.error.data], [
				'soldOut',
				{ sku: 'tea' },
			]);
			assert.equal(await client.note({ id: 'a' }, keys('noted')), undefined);
			await assert.rejects(client.place({ id: 'b' }), { code: /OUTPUT_INVALID|HANDLER_FAILED/ });
		}
		const post = async (path: string, id: string, key: string) => {
			const headers = { 'content-type': 'application/json', 'idempotency-key': key };
			const response = await fetch(server.url + path, {
				method: 'POST',
				headers,
				body: JSON.stringify({ id }),
			});
			return [response.status, response.headers.get('idempotency-replayed'), await response.text()];
		};
		assert.deepEqual(await post('/v1/orders', 'a', 'placed'), [
			200,
			'true',
			`{"id":"a","at":"${AT}"}`,
		]);
		assert.deepEqual(await post('/v1/notes', 'a', 'noted'), [204, 'true', '']);
		const [status, isReplay, problem] = await post('/v1/orders', 'none', 'rejected');
		assert.deepEqual([status, isReplay], [409, 'true']);
		assert.deepEqual(JSON.parse(String(problem)).data, { sku: 'tea' });
	}
});

test('only a repeated response is marked as such, and a schema that still fits converts it', async () => {
	await using opened = new AsyncDisposableStack();
	const dataDir = await mkdtemp(join(tmpdir(), 'recorded-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const { Orders, shop } = version(before);
	const fleet = opened.use(await run(shop, { dataDir, logLevel: 'error' }));
	const server = opened.use(await gateway(fleet, { port: 0 }));
	const marks: (string | null)[] = [];
	const client = httpClient(Orders, {
		baseUrl: server.url,
		fetch: async (url, init) => {
			const response = await fetch(url, init);
			marks.push(response.headers.get('idempotency-replayed'));
			return response;
		},
	});
	for (let time = 0; time < 2; time++) {
		const { at } = await client.place({ id: 'a' }, { idempotencyKey: 'k' });
		assert.deepEqual(at, new Date(AT));
	}
	assert.deepEqual(marks, [null, 'true']);
});
