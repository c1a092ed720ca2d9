import assert from 'node:assert/strict';
import { test } from 'node:test';
import { openTestGateway, type RawConnection } from './testing-gateway.ts';

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: gateway\r\n\r\n`;

test('a streaming result is server-sent events, one JSON value each', async () => {
	await using gateway = await openTestGateway();
	const response = await gateway.fetch('/v1/count?to=3');
	assert.equal(response.status, 200);
	assert.equal(response.headers.get('content-type'), 'text/event-stream');
	assert.equal(response.headers.get('cache-control'), 'no-store, no-transform');
	assert.equal(
		await response.text(),
		'data: {"number":1}\n\ndata: {"number":2}\n\ndata: {"number":3}\n\n',
	);
});

test('the values of one turn leave in one chunk, in their order', async () => {
	await using gateway = await openTestGateway();
	using connection = await gateway.connect();
	let received = '';
	connection.socket.on('data', (part) => {
		received += part;
	});
	connection.write(get('/v1/count?to=1000'));
	await connection.until('\r\n0\r\n\r\n');
	const chunks = received.split('\r\n').filter((line) => line.startsWith('data:'));
	const events = Array.from({ length: 1_000 }, (_, index) => `data: {"number":${index + 1}}\n\n`);
	assert.equal(chunks.length, 1);
	assert.equal(chunks[0], events.join(''));
});

test('a failure right at the start is a response with its status', async () => {
	await using gateway = await openTestGateway();
	const response = await gateway.fetch('/v1/count?to=-1');
	assert.equal(response.status, 404);
	assert.equal(((await response.json()) as { code: string }).code, 'notFound');
	const invalid = await gateway.fetch('/v1/count?to=x');
	assert.equal(invalid.status, 422);
});

test('a failure later on is an event', async () => {
	await using gateway = await openTestGateway();
	const text = await (await gateway.fetch('/v1/count?to=1&thenFail=true')).text();
	const [first, second = ''] = text.split('\n\n');
	assert.equal(first, 'data: {"number":1}');
	assert.match(second, /^event: problem\ndata: \{.*"code":"notFound"/);
});

test('a quiet stream shows that it is alive', async () => {
	await using gateway = await openTestGateway({ limits: { heartbeatMs: 100 } });
	using connection = await gateway.connect();
	connection.write(get('/v1/count?to=1&thenFail=false'));
	await connection.until('data: {"number":1}');
	await connection.until(': alive\n\n');
	await connection.until(': alive\n\n');
	gateway.handlers.release('count');
});

test('the handler hears at once that the client has left', async () => {
	await using gateway = await openTestGateway({ limits: { heartbeatMs: 300_000 } });
	const connection = await gateway.connect();
	connection.write(get('/v1/count?to=1&thenFail=false'));
	const signal = await gateway.handlers.begun('count');
	const aborted = new Promise((resolve) => signal.addEventListener('abort', resolve));
	connection.socket.destroy();
	await aborted;
	gateway.handlers.release('count');
});

test('a client that does not read slows the handler down, and reads all in the end', async () => {
	await using gateway = await openTestGateway();
	using connection = await gateway.connect();
	connection.socket.pause();
	connection.write(get('/v1/count?to=3000'));
	// 30 MB exceed all buffers on the way, so the handler stops somewhere and stays there.
	const stopped = await stands(() => gateway.handlers.ran.length);
	assert.ok(stopped > 0 && stopped < 2_000, `${stopped} values were made for nobody`);
	connection.socket.resume();
	await connection.skipTo('data: {"number":3000');
	assert.equal(gateway.handlers.ran.length, 3_000);
});

test('a client that never reads is cut off', async () => {
	await using gateway = await openTestGateway({ limits: { stallTimeoutMs: 100 } });
	using connection = await gateway.connect();
	connection.socket.pause();
	connection.write(get('/v1/count?to=3000'));
	const closed = new Promise((resolve) => connection.socket.once('close', resolve));
	await stands(() => gateway.handlers.ran.length);
	connection.socket.resume();
	await closed;
	assert.ok(gateway.handlers.ran.length < 3_000);
});

test('no more streams are opened than the limits allow', async () => {
	await using gateway = await openTestGateway({ limits: { streams: 1 } });
	using connection = await gateway.connect();
	connection.write(get('/v1/count?to=1&thenFail=false'));
	await connection.until('data:');
	const rejected = await gateway.fetch('/v1/count?to=1');
	assert.equal(rejected.status, 503);
	assert.equal(rejected.headers.get('retry-after'), '1');
	assert.equal(((await rejected.json()) as { code: string }).code, 'FLOTILLA_OVERLOADED');
	gateway.handlers.release('count');
	await connection.until('0\r\n\r\n');
	assert.equal(await (await gateway.fetch('/v1/count?to=1')).text(), 'data: {"number":1}\n\n');
});

/** Waits until a number has not changed for a hundred milliseconds, and returns it. */
async function stands(metric: () => number): Promise<number> {
	let last = -1;
	let sinceMs = performance.now();
	while (performance.now() - sinceMs < 100 || last <= 0) {
		if (metric() !== last) {
			last = metric();
			sinceMs = performance.now();
		}
		await new Promise(setImmediate);
	}
	return last;
}

test('neither a principal nor an address can hold all streams', async () => {
	const limits = { streams: 10 };
	await using gateway = await openTestGateway({ limits, trustedProxies: ['127.0.0.1'] });
	const opened: RawConnection[] = [];
	const open = async (from: string, user?: string): Promise<string> => {
		const connection = await gateway.connect();
		opened.push(connection);
		const token = user === undefined ? '' : `authorization: Bearer user-token-${user}\r\n`;
		connection.write(
			`GET /v1/count?to=1&thenFail=false HTTP/1.1\r\nhost: gateway\r\nx-forwarded-for: ${from}\r\n${token}\r\n`,
		);
		return (await connection.until('\r\n\r\n')).slice(9, 12);
	};
	const statuses = async (count: number, next: (index: number) => Promise<string>) => {
		const all: string[] = [];
		while (all.length < count) all.push(await next(all.length));
		return all.join(' ');
	};
	const ofPrincipal = await statuses(6, (index) => open(`192.0.2.${index}`, 'ada'));
	assert.equal(ofPrincipal, '200 200 200 200 200 503');
	const ofAddress = await statuses(4, (index) => open('192.0.2.9', 'abcd'[index]));
	assert.equal(ofAddress, '200 200 200 503');
	// The last of them finds the budget full, and takes the place of the oldest stream of the heaviest client.
	assert.equal(await statuses(3, (index) => open(`192.0.3.${index}`)), '200 200 200');
	await opened[0]?.until('FLOTILLA_OVERLOADED');
	assert.equal(await open('192.0.2.1', 'ada'), '503');
	// Streams that end make room for others.
	for (const { socket } of opened.slice(1, 4)) socket.destroy();
	while ((await open('192.0.2.1', 'ada')) !== '200') await new Promise(setImmediate);
	for (const { socket } of opened) socket.destroy();
	gateway.handlers.release('count');
});

test('a stream ends when the token of its client expires', async () => {
	await using gateway = await openTestGateway({
		auth: async () => {
			const expiresAtMs = Date.now() + 300;
			return { subject: 'ada', issuer: 'test', scopes: ['user'], expiresAtMs };
		},
	});
	const headers = { authorization: 'Bearer of-ada' };
	const quiet = await gateway.fetch('/v1/count?to=1&thenFail=false', { headers });
	const busy = await gateway.fetch('/v1/count?to=1000000000', { headers });
	const member = (await (await gateway.fetch('/v1/member', { headers })).json()) as object;
	assert.deepEqual(member, { input: null, subject: 'ada' });
	const signal = await gateway.handlers.begun('count');
	const end = /event: problem\ndata: .*"code":"FLOTILLA_UNAUTHENTICATED".*\n\n$/;
	assert.match(await quiet.text(), end);
	assert.match((await busy.text()).slice(-1_000), end);
	assert.ok(signal.aborted);
	gateway.handlers.release('count');
});
