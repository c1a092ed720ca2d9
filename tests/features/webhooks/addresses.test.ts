// Every address here is that of a listener of the test, on loopback. `destinations.test.ts` classifies the other ranges.
import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setDefaultCACertificates } from 'node:tls';
import { testAuthority } from '../../../packages/flotilla/src/node/testing-certificates.ts';
import { finished, listen, nameServer, outcomesOf, runShop } from './running-shop.ts';

const message = { type: 'ping', data: {} };

async function outcomesAt({ hooks }: Awaited<ReturnType<typeof runShop>>, url: string) {
	const { id } = await hooks.createEndpoint({ url });
	await hooks.send(message);
	const [delivery] = await finished(hooks, id);
	await hooks.deleteEndpoint({ endpointId: id });
	return outcomesOf(delivery);
}

test('by default no connection goes to loopback, by its address or by a name', async () => {
	using inner = await listen();
	using names = await nameServer(() => [1]);
	await using shop = await runShop(
		{ resolver: names.resolver, retryDelaysMs: [] },
		{ settings: {} },
	);
	const named = `https://hooks.test:${inner.port}/`;
	assert.deepEqual(await outcomesAt(shop, named), ['blocked']);
	const { id: endpointId } = await shop.hooks.createEndpoint({ url: named });
	for (const origin of ['https://127.0.0.1', 'https://localhost', 'http://hooks.test']) {
		const url = `${origin}:${inner.port}/`;
		await assert.rejects(shop.hooks.createEndpoint({ url }), { code: 'invalid' });
		await assert.rejects(shop.hooks.updateEndpoint({ endpointId, url }), { code: 'invalid' });
	}
	assert.equal(inner.sockets.length, 0);
});

test('each connection checks the answer of DNS that it uses', async () => {
	using outer = await listen((response) => response.writeHead(503, { connection: 'close' }).end());
	using inner = await listen(undefined, { host: '127.0.0.2', port: outer.port });
	const answers = [[1], [2], [2, 1], []];
	using names = await nameServer(() => answers.shift() ?? [2]);
	await using shop = await runShop({ resolver: names.resolver, retryDelaysMs: [0, 0, 0] });
	const outcomes = await outcomesAt(shop, `http://hooks.test:${outer.port}/`);
	assert.deepEqual(outcomes, [503, 'blocked', 503, 'ENODATA']);
	assert.equal(inner.sockets.length, 0);
});

test('a redirect is a failed attempt, and is not followed', async () => {
	using inner = await listen(undefined, { host: '127.0.0.2' });
	using outer = await listen((response) => response.writeHead(307, { location: inner.url }).end());
	await using shop = await runShop({ retryDelaysMs: [0] });
	assert.deepEqual(await outcomesAt(shop, outer.url), [307, 307]);
	assert.equal(inner.sockets.length, 0);
});

test('a stored address is blocked once its exception is gone', async () => {
	using directory = mkdtempDisposableSync(join(tmpdir(), 'flotilla-webhooks-'));
	using inner = await listen();
	const dataDir = directory.path;
	{
		await using lenient = await runShop({}, { dataDir });
		await lenient.hooks.createEndpoint({ url: inner.url });
	}
	const settings = { webhooks: { allowHttp: true } };
	await using shop = await runShop({ retryDelaysMs: [] }, { dataDir, settings });
	await shop.hooks.send(message);
	const { items } = await shop.hooks.listEndpoints();
	assert.deepEqual(outcomesOf((await finished(shop.hooks, items[0]?.id ?? ''))[0]), ['blocked']);
	assert.equal(inner.sockets.length, 0);
});

test('the certificate must be that of the name in the URL', async () => {
	const authority = testAuthority();
	setDefaultCACertificates([authority.authority]);
	const { certificate: cert, privateKey: key } = authority.issue('DNS:hooks.test');
	using customer = await listen(undefined, { tls: { cert, key } });
	using names = await nameServer(() => [1]);
	await using shop = await runShop({ resolver: names.resolver, retryDelaysMs: [] });
	assert.deepEqual(await outcomesAt(shop, `https://hooks.test:${customer.port}/`), [200]);
	assert.deepEqual(await outcomesAt(shop, `https://other.test:${customer.port}/`), [
		'ERR_TLS_CERT_ALTNAME_INVALID',
	]);
});
