import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempDisposableSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { fileURLToPath } from 'node:url';
import { gateway, route } from '@flotilla/gateway';
import { webhooks } from '@flotilla/webhooks';
import { Webhooks } from '@flotilla/webhooks/contract';
import { webhookVerifier } from '@flotilla/webhooks/receive';
import { httpClient } from 'flotilla/client';
import { Webhook } from 'standardwebhooks';
import { webhookLimits } from '../../../packages/webhooks/src/limits.ts';
import { finished, listen, outcomesOf, runShop, until } from './running-shop.ts';
import { userOf } from './shop.ts';

const message = { type: 'order.confirmed', data: { id: '7' } };
const secretOf = (byte: number, size = 32) =>
	`whsec_${Buffer.alloc(size, byte).toString('base64')}`;

test('only a committed message arrives, and the library verifies it with the new and the old secret', async () => {
	using customer = await listen();
	await using shop = await runShop();
	const { id: endpointId } = await shop.hooks.createEndpoint({ url: customer.url });
	const other = await shop.hooks.createEndpoint({ url: customer.url, types: ['order.paid'] });
	const none = await shop.hooks.createEndpoint({ url: customer.url, types: [] });
	const old = await shop.hooks.getSecret({ endpointId });
	await shop.hooks.rotateSecret({ endpointId });
	const next = await shop.hooks.getSecret({ endpointId });
	assert.notEqual(next.secret, old.secret);

	await assert.rejects(shop.orders.confirm({ id: 'lost', fails: true }), { code: 'declined' });
	await shop.orders.confirm({ id: 'ä' });
	const [delivery] = await finished(shop.hooks, endpointId);
	assert.equal(customer.requests.length, 1);
	for (const { body, headers } of customer.requests) {
		assert.equal(headers['webhook-id'], delivery?.messageId);
		for (const { secret } of [old, next]) {
			assert.partialDeepStrictEqual(new Webhook(secret).verify(body, headers), {
				...message,
				data: { id: 'ä' },
			});
		}
	}
	for (const { id } of [other, none]) await finished(shop.hooks, id, 0);
});

test('retries and replays have the id and the body of the first attempt', async () => {
	using customer = await listen((response, count) =>
		response.writeHead(count <= 23 ? 503 : 200).end(`\0${'x'.repeat(100_000)}`),
	);
	await using shop = await runShop({ retryDelaysMs: Array(21).fill(0) });
	const { hooks } = shop;
	const { id: endpointId } = await hooks.createEndpoint({ url: customer.url });
	const { messageId } = await hooks.send(message);
	const [failed] = await finished(hooks, endpointId);
	assert.equal(customer.requests.length, 22);
	assert.deepEqual(outcomesOf(failed), Array(webhookLimits.loggedAttempts).fill(503));
	assert.equal(failed?.attempts[0]?.response?.length, webhookLimits.responseBytes);

	await assert.rejects(hooks.replay({ endpointId, messageId }), { code: 'disabled' });
	await hooks.updateEndpoint({ endpointId, isEnabled: true });
	assert.deepEqual(await hooks.replayFailed({ endpointId }), { count: 1, hasMore: false });
	await finished(hooks, endpointId);
	await hooks.replay({ endpointId, messageId });
	assert.deepEqual(outcomesOf((await finished(hooks, endpointId))[0])?.slice(-3), [503, 200, 200]);
	const { body } = await hooks.getDelivery({ endpointId, messageId });
	const sent = customer.requests.map((one) => `${one.headers['webhook-id']} ${one.body}`);
	assert.deepEqual(sent, Array(25).fill(`${messageId} ${body}`));
});

test('410 disables an endpoint, whose later messages wait in the log', async () => {
	using customer = await listen((response) => response.writeHead(410).end());
	await using shop = await runShop();
	const { id: endpointId } = await shop.hooks.createEndpoint({ url: customer.url });
	await shop.hooks.send(message);
	await finished(shop.hooks, endpointId);
	await shop.hooks.send(message);
	const first = await shop.hooks.listDeliveries({ endpointId, state: 'failed', limit: 1 });
	const rest = await shop.hooks.listDeliveries({ endpointId, cursor: first.nextCursor });
	assert.deepEqual([...first.items, ...rest.items].map(outcomesOf), [[], [410]]);
	assert.equal(rest.nextCursor, undefined);
});

test('the hanging endpoints of one tenant hold up no other', async () => {
	const held: ServerResponse[] = [];
	using slow = await listen((response) => held.push(response));
	using quick = await listen();
	await using shop = await runShop({ timeoutMs: 60_000 });
	for (let count = 0; count < 10; count++) await shop.hooks.createEndpoint({ url: slow.url });
	await assert.rejects(shop.hooks.createEndpoint({ url: slow.url }), { code: 'tooManyEndpoints' });
	for (let count = 0; count < 8; count++) await shop.hooks.send(message);
	await until(() => held.length >= 30);

	const globex = shop.fleet.client(Webhooks, userOf('globex'));
	const { id } = await globex.createEndpoint({ url: quick.url });
	for (let count = 0; count < 8; count++) await globex.send(message);
	await finished(globex, id, 8);
	assert.equal(held.length, 10 * webhookLimits.requestsPerEndpoint);
	slow[Symbol.dispose]();
});

test('the backlogs of failing endpoints leave the slots of working ones', async () => {
	const held: ServerResponse[] = [];
	using slow = await listen((response) => held.push(response));
	using quick = await listen();
	const options = { timeoutMs: 60_000, retryDelaysMs: [60_000], endpointsPerTenant: 12 };
	await using shop = await runShop(options);
	for (let count = 0; count < 12; count++) await shop.hooks.createEndpoint({ url: slow.url });
	for (let count = 0; count < 8; count++) await shop.hooks.send(message);
	const slots = 32;
	await until(() => held.length >= slots);
	for (const response of held.splice(0)) response.destroy();
	await until(() => held.length >= slots);

	const globex = shop.fleet.client(Webhooks, userOf('globex'));
	const { id } = await globex.createEndpoint({ url: quick.url });
	await globex.send(message);
	await finished(globex, id);
	slow[Symbol.dispose]();
});

test('an attempt ends whatever the endpoint does', async () => {
	const behaviours = [
		() => {},
		(response: ServerResponse) => response.destroy(),
		(response: ServerResponse) =>
			response.writeHead(101, { connection: 'upgrade', upgrade: 'x' }).end(),
		(response: ServerResponse) => response.writeHead(200).write('never ends'),
	];
	using customer = await listen((response, count) => behaviours[count - 1]?.(response));
	await using shop = await runShop({ timeoutMs: 1_000, retryDelaysMs: [0, 0, 0] });
	const { id } = await shop.hooks.createEndpoint({ url: customer.url });
	await shop.hooks.send(message);
	const [delivery] = await finished(shop.hooks, id);
	assert.deepEqual(outcomesOf(delivery), ['timeout', 'ECONNRESET', 'ECONNRESET', 200]);
});

test('a sweep deletes old deliveries in batches, and keeps the pending ones', async () => {
	using customer = await listen((response) => response.writeHead(503).end());
	await using shop = await runShop({ retentionMs: 1, retryDelaysMs: [60_000] });
	const { hooks } = shop;
	const { id: endpointId } = await hooks.createEndpoint({ url: customer.url });
	await hooks.updateEndpoint({ endpointId, isEnabled: false });
	for (let count = 0; count <= webhookLimits.batchSize; count++) await hooks.send(message);
	await hooks.updateEndpoint({ endpointId, isEnabled: true });
	const { messageId } = await hooks.send(message);
	await until(() => customer.requests.length === 1);
	await hooks.sweep();
	await until(async () => (await hooks.listDeliveries({ endpointId })).items.length === 1);
	assert.equal((await hooks.getDelivery({ endpointId, messageId })).state, 'pending');
});

test('a tenant reaches nothing of another, and a caller without a tenant nothing at all', async () => {
	using customer = await listen();
	await using shop = await runShop();
	const { id: endpointId } = await shop.hooks.createEndpoint({ url: customer.url });
	const { messageId } = await shop.hooks.send(message);
	const globex = shop.fleet.client(Webhooks, userOf('globex'));
	await globex.send(message);
	assert.deepEqual(await globex.listEndpoints(), { items: [] });
	const names = [
		'getSecret',
		'listDeliveries',
		'getDelivery',
		'updateEndpoint',
		'deleteEndpoint',
		'rotateSecret',
		'replay',
		'replayFailed',
	] as const;
	const [key, nobody] = [{ endpointId, messageId }, shop.fleet.client(Webhooks)];
	for (const name of names) {
		await assert.rejects(globex[name](key), { code: 'notFound' }, name);
		await assert.rejects(nobody[name](key), { code: 'FLOTILLA_FORBIDDEN' }, name);
	}
	await assert.rejects(nobody.send(message), { code: 'FLOTILLA_FORBIDDEN' });
	await finished(shop.hooks, endpointId, 1);
	await shop.hooks.deleteEndpoint({ endpointId });
	await assert.rejects(shop.hooks.getDelivery(key), { code: 'notFound' });
});

test('bad input and bad options are rejected', async () => {
	await using shop = await runShop();
	const invalid = { code: 'FLOTILLA_INPUT_INVALID' };
	const largest = 'x'.repeat(webhookLimits.dataBytes - '{"id":""}'.length);
	await shop.orders.confirm({ id: largest });
	await assert.rejects(shop.hooks.send({ type: 'a', data: { id: `${largest}x` } }), invalid);
	await assert.rejects(shop.hooks.send({ type: 'a', data: { at: new Map() as never } }), invalid);
	for (const secret of ['password', secretOf(1, 23), secretOf(1, 66)]) {
		await assert.rejects(shop.hooks.createEndpoint({ url: 'https://a.test', secret }), invalid);
	}
	for (const options of [{ timeoutMs: 0 }, { retryDelaysMs: [-1] }, { retries: 3 } as never]) {
		assert.throws(() => webhooks(options), { code: 'FLOTILLA_CONFIGURATION' });
	}
});

test('kill -9 during a request loses nothing, and the repetition has the same id', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-webhooks-'));
	using customer = await listen((response, count) =>
		count === 1 ? child.kill('SIGKILL') : response.end(),
	);
	const main = fileURLToPath(new URL('./shop-process.ts', import.meta.url));
	const args = ['--conditions=flotilla-src', main, directory.path, customer.url];
	const child = spawn(process.execPath, args, { stdio: 'inherit' });
	assert.deepEqual(await once(child, 'close'), [null, 'SIGKILL']);

	await using shop = await runShop({}, { dataDir: directory.path });
	const { items } = await shop.hooks.listEndpoints();
	const [delivery] = await finished(shop.hooks, items[0]?.id ?? '');
	assert.equal(delivery?.state, 'succeeded');
	const sent = customer.requests.map(({ headers, body }) => [headers['webhook-id'], body]);
	assert.deepEqual(sent, Array(2).fill([delivery?.messageId, sent[0]?.[1]]));
});

test('the gateway serves the routes to the scope webhooks only', async () => {
	using customer = await listen();
	await using shop = await runShop();
	const auth = async (scope: string) => ({ ...userOf('acme').principal, scopes: [scope] });
	await using server = await gateway(shop.fleet, { port: 0, auth });
	const as = (token: string) => httpClient(Webhooks, { baseUrl: server.url, token: () => token });
	const admin = as('webhooks');
	const { id: endpointId } = await admin.createEndpoint({ url: customer.url });
	const { messageId } = await shop.hooks.send(message);
	await finished(shop.hooks, endpointId);
	await admin.rotateSecret({ endpointId });
	await admin.replay({ endpointId, messageId });
	await finished(shop.hooks, endpointId);
	assert.deepEqual(await admin.replayFailed({ endpointId }), { count: 0, hasMore: false });
	const { items } = await admin.listDeliveries({ endpointId, limit: 1, state: 'succeeded' });
	assert.deepEqual(items.map(outcomesOf), [[200, 200]]);
	await assert.rejects(as('user').getSecret({ endpointId }), { code: 'FLOTILLA_FORBIDDEN' });
	await admin.deleteEndpoint({ endpointId });
});

test('a route accepts a signed message, and no forged, old or malformed one', async () => {
	await using shop = await runShop({ retryDelaysMs: [] });
	const verify = webhookVerifier(`${secretOf(1)},${secretOf(2)}`);
	const received: unknown[] = [];
	const inbox = route('POST /inbox', { auth: 'public' }, async ({ request }) => {
		received.push(await verify(request));
		return new Response(null, { status: 204 });
	});
	await using server = await gateway(shop.fleet, { port: 0, routes: [inbox] });
	const url = `http://127.0.0.1:${new URL(server.url).port}/inbox`;
	const { id } = await shop.hooks.createEndpoint({ url, secret: secretOf(2) });
	const { messageId } = await shop.hooks.send(message);
	assert.deepEqual(outcomesOf((await finished(shop.hooks, id))[0]), [204]);

	const statusOf = async (secret: string, at: Date, body: string): Promise<number> => {
		const headers = {
			'webhook-id': 'a',
			'webhook-timestamp': `${Math.floor(at.getTime() / 1_000)}`,
			'webhook-signature': new Webhook(secret).sign('a', at, body),
		};
		return (await fetch(url, { method: 'POST', headers, body })).status;
	};
	assert.equal(await statusOf(secretOf(3), new Date(), '{}'), 401);
	assert.equal(await statusOf(secretOf(1), new Date(1e12), '{}'), 401);
	assert.equal(await statusOf(secretOf(1), new Date(), '{'), 422);
	assert.equal((await fetch(url, { method: 'POST', body: '{}' })).status, 401);
	assert.equal(received.length, 1);
	assert.partialDeepStrictEqual(received, [{ id: messageId, payload: message }]);
	assert.equal((await fetch(`${server.url}/v1/webhook-endpoints`)).status, 401);
	for (const secret of [undefined, '', 'whsec_', 'whsec_?', `${secretOf(1)},`]) {
		assert.throws(() => webhookVerifier(secret), { code: 'FLOTILLA_CONFIGURATION' });
	}
});
