import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect, createServer } from 'node:http2';
import type { AddressInfo } from 'node:net';
import { test } from 'node:test';
import { RequestBodies } from './request-bodies.ts';
import { openTestGateway, type RawConnection, type TestGateway } from './testing-gateway.ts';

const head = (path: string, length: number): string =>
	`POST ${path} HTTP/1.1\r\nhost: gateway\r\ncontent-type: application/json\r\ncontent-length: ${length}\r\n\r\n`;

/** The body of a command that accepts text of any length. */
const large = `{"name":"a","parts":[{"sku":"${'x'.repeat(500_000)}"}]}`;

test('half-sent bodies of many connections share a bounded memory, and others are served', async () => {
	await using gateway = await openTestGateway({ limits: { bodiesBytes: 4_194_304 } });
	const senders = await Promise.all(Array.from({ length: 64 }, () => gateway.connect()));
	for (const sender of senders) sender.write(head('/v1/things', large.length) + large.slice(0, -1));
	// The gateway rejects all but the newest, and keeps half a megabyte for each of the others.
	const rejected = senders.slice(0, 40).map((sender) => sender.response());
	for (const { status, problem } of await Promise.all(rejected)) {
		assert.deepEqual([status, problem.code], [503, 'FLOTILLA_OVERLOADED']);
	}
	assert.equal(await write(gateway, large), 201);
	assert.deepEqual(gateway.handlers.ran, ['write']);
	for (const sender of senders) sender.socket.destroy();
});

test('a body keeps its memory until its response, then gives it back', async () => {
	await using gateway = await openTestGateway({ limits: { bodiesBytes: 1_048_576 } });
	for (let time = 0; time < 5; time++) assert.equal(await write(gateway, large), 201);
	const senders: RawConnection[] = [];
	for (let time = 0; time < 5; time++) {
		const sender = await gateway.connect();
		sender.write(head('/v1/things', large.length) + large.slice(0, 1_000));
		sender.socket.destroy();
		senders.push(sender);
	}
	assert.equal(await write(gateway, large), 201);
});

test('streams with large bodies end when others need the memory, and those with small ones continue', async () => {
	await using gateway = await openTestGateway({
		graphql: true,
		limits: { bodiesBytes: 1_048_576 },
	});
	const query = '{"query":"subscription { probeCount(to: 1, thenFail: false) { number } }"}';
	using small = await gateway.connect();
	using padded = await gateway.connect();
	for (const [connection, length] of [
		[small, 16_384],
		[padded, 400_000],
	] as const) {
		connection.write(head('/graphql', length) + query.padEnd(length));
		await connection.until('"number":1');
	}
	assert.equal(await write(gateway, large), 201);
	assert.doesNotMatch(await padded.rest(), /event: complete/);
	gateway.handlers.release('count');
	await small.until('event: complete');
});

test('a body with more than its operation can need is rejected before it is parsed', async () => {
	await using gateway = await openTestGateway({ limits: { jsonEntries: 10_000 } });
	const keys = Array.from({ length: 90_000 }, (_, index) => `"k${index}":0`).join();
	const items = '0,'.repeat(300_000);
	for (const [body, path, status, detail] of [
		[`{${keys}}`, '/v1/things', 413, /more than 10000 fields and items \(limit 'jsonEntries'/],
		[
			`{"name":"a","parts":[${items}0]}`,
			'/v1/things',
			413,
			/more than 10000 fields and items \(limit 'jsonEntries'/,
		],
		[`{${keys.slice(0, 4_000)}}`, '/v1/ping', 413, /more than 100 fields and items \(the schema/],
		[`{"a":${'['.repeat(4)}${']'.repeat(4)}}`, '/v1/ping', 400, /deeper than 4 levels/],
		[`{${keys}}`, '/v1/ping', 413, /more than 4096 bytes/],
	] as const) {
		const response = await gateway.fetch(path, { method: 'POST', headers: json, body });
		assert.equal(response.status, status);
		assert.match(((await response.json()) as { detail: string }).detail, detail);
	}
	assert.deepEqual(gateway.handlers.ran, []);
});

const json = { 'content-type': 'application/json' };

async function write(gateway: TestGateway, body: string): Promise<number> {
	return (await gateway.fetch('/v1/things', { method: 'POST', headers: json, body })).status;
}

for (const moment of ['before', 'while']) {
	test(`a body is rejected when its client cancels ${moment} it is read, on HTTP/2`, {
		timeout: 30_000,
	}, async (t) => {
		const server = createServer().listen(0, '127.0.0.1');
		await once(server, 'listening');
		const session = connect(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
		t.after(() => {
			session.destroy();
			server.close();
		});
		const leaving = new AbortController();
		session
			.request({ ':method': 'POST' }, { signal: leaving.signal })
			.on('error', () => {})
			.write('the first half');
		const [request, response] = await once(server, 'request');
		leaving.abort();
		if (moment === 'before') await once(request, 'close');
		await assert.rejects(
			new RequestBodies(1_024).receive(
				{ request, response, client: { address: 'a' } },
				{ max: 1_024, setBy: 'this test' },
			),
			{
				code: 'FLOTILLA_CANCELLED',
			},
		);
	});
}
