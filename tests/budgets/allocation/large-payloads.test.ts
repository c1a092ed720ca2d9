import assert from 'node:assert/strict';
import { createHook } from 'node:async_hooks';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { app, contract, service, stream } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { nodeHost } from '../../../packages/flotilla/src/node/node-host.ts';
import { bytesPerRequest } from './bytes-per-request.ts';

const ROWS = 2_000;

const Item = z.object({
	id: z.int(),
	unitName: z.string(),
	note: z.string().optional(),
	isActive: z.boolean(),
});
const Items = z.object({ items: z.array(Item) });
const Store = contract('store', {
	version: 1,
	queries: {
		list: { output: Items },
		all: { output: stream(Item), http: 'GET /all', auth: 'public' },
	},
	commands: { count: { input: Items, output: z.object({ count: z.int() }) } },
});
const sql = `
	create table items (id bigint primary key, unit_name text not null, note text, is_active boolean not null);
	insert into items with recursive numbers (id) as (select 1 union all select id + 1 from numbers where id < ${ROWS})
	select id, 'Stück ' || id, null, true from numbers`;
const store = service(Store, { migrations: [{ name: '0001-items', sql }] }, ({ read }) => {
	const items = () => read((t) => t.all(Item)`select * from items`);
	return {
		queries: {
			list: async () => ({ items: await items() }),
			async *all() {
				yield* await items();
			},
		},
		commands: { count: (input) => ({ count: input.items.length }) },
	};
});

const host = nodeHost({ logLevel: 'error' });
const dataDir = await mkdtemp(join(tmpdir(), 'large-payloads-'));
const fleet = await run(app('shop', [store]), { dataDir, host });
const client = fleet.client(Store);
const front = await gateway(fleet, { port: 0, docs: false });
after(async () => {
	await front.close();
	await fleet.close();
	await rm(dataDir, { recursive: true });
});

test('a row that is read, decoded and validated twice allocates under 600 bytes', async (t) => {
	const { allocated } = await bytesPerRequest(() => client.list(), {
		inFlight: 1,
		warmUp: 30,
		count: 30,
	});
	t.diagnostic(`${allocated / ROWS} bytes`);
	assert.ok(allocated / ROWS < 600, `${allocated / ROWS} bytes`);
	assert.deepEqual((await client.list()).items.at(-1), {
		id: ROWS,
		unitName: `Stück ${ROWS}`,
		isActive: true,
	});
});

test('an item of a stream costs no timer, and under 9 promises with those of its generator', async (t) => {
	const exported = async () => (await fetch(`${front.url}/v1/all`)).text();
	await exported();
	const counts: Record<string, number> = { PROMISE: 0, Timeout: 0 };
	const hook = createHook({
		init(_id, type) {
			counts[type] = (counts[type] ?? 0) + 1;
		},
	}).enable();
	const text = await exported().finally(() => hook.disable());
	t.diagnostic(JSON.stringify(counts));
	assert.equal(text.split('data:').length, ROWS + 1);
	assert.ok(
		Number(counts.Timeout) < 50 && Number(counts.PROMISE) / ROWS < 9,
		JSON.stringify(counts),
	);
});

test('only a command with an idempotency key digests its input', async (t) => {
	const input = await client.list();
	const hmac = t.mock.method(host.crypto, 'hmac');
	const digests = () =>
		hmac.mock.calls.filter(({ arguments: [, text] }) => text.length > ROWS).length;
	await client.count(input);
	assert.equal(digests(), 0);
	await client.count(input, { idempotencyKey: 'a' });
	assert.equal(digests(), 1);
	await assert.rejects(client.count({ items: [] }, { idempotencyKey: 'a' }), {
		code: 'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
	});
});
