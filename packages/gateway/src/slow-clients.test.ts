import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { test } from 'node:test';
import { openTestGateway, type RawConnection } from './testing-gateway.ts';

const limits = { headersTimeoutMs: 200, requestTimeoutMs: 400, keepAliveTimeoutMs: 200 };

test('a connection whose headers never arrive is closed', async () => {
	await using gateway = await openTestGateway({ limits });
	using connection = await gateway.connect();
	connection.write('GET /v1/probe/a HTTP/1.1\r\nhost: gateway\r\n');
	const response = await connection.response();
	assert.equal(response.status, 408);
	assert.equal(response.problem.code, 'FLOTILLA_REQUEST_TIMEOUT');
});

test('a connection whose headers arrive too slowly is closed', async () => {
	await using gateway = await openTestGateway({ limits });
	using connection = await gateway.connect();
	connection.write('GET /v1/probe/a HTTP/1.1\r\nhost: gateway\r\n');
	using _drops = dripping(connection, 'x-a: b\r\n');
	assert.equal((await connection.response()).status, 408);
});

test('a connection without data is closed', async () => {
	await using gateway = await openTestGateway({ limits });
	using connection = await gateway.connect();
	assert.match(await connection.rest(), /^HTTP\/1\.1 408 |^$/);
});

test('a body that arrives too slowly is rejected, and its operation does not run', async () => {
	await using gateway = await openTestGateway({ limits });
	using connection = await gateway.connect();
	connection.write(
		'POST /v1/things HTTP/1.1\r\nhost: gateway\r\ncontent-type: application/json\r\ncontent-length: 1000\r\n\r\n',
	);
	using _drops = dripping(connection, ' ');
	assert.equal((await connection.response()).status, 408);
	assert.deepEqual(gateway.handlers.ran, []);
});

test('a connection that is idle between requests is closed', async () => {
	await using gateway = await openTestGateway({ limits });
	using connection = await gateway.connect();
	connection.write('GET /v1/probe/a HTTP/1.1\r\nhost: gateway\r\n\r\n');
	assert.equal((await connection.response()).status, 200);
	assert.equal(await connection.rest(), '');
});

test('many slow clients do not keep others from being served', async () => {
	await using gateway = await openTestGateway();
	const slow = await Promise.all(Array.from({ length: 200 }, () => gateway.connect()));
	for (const connection of slow) connection.write('POST /v1/things HTTP/1.1\r\nhost: ed');
	assert.equal((await gateway.fetch('/v1/probe/a')).status, 200);
	for (const connection of slow) connection.socket.destroy();
});

test('an address cannot hold all connections, so that health can be asked for', async () => {
	await using gateway = await openTestGateway({ limits: { connections: 100 } });
	const held = await Promise.all(Array.from({ length: 100 }, () => gateway.connect()));
	const from = { host: '127.0.0.1', port: gateway.gateway.address.port, localAddress: '127.0.0.2' };
	const response = once(request({ ...from, path: '/health/ready' }).end(), 'response');
	const [{ statusCode }] = (await response) as [IncomingMessage];
	assert.equal(statusCode, 200);
	const warnings = gateway.logs.filter(({ fields }) => fields.client_address === '127.0.0.1');
	assert.equal(warnings.length, 1);
	for (const connection of held) connection.socket.destroy();
});

test('requests that wait behind another one take nothing that their connection could leave behind', async () => {
	await using gateway = await openTestGateway({ limits: { streams: 2 } });
	const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: gateway\r\n\r\n`;
	using connection = await gateway.connect();
	connection.write(get('/v1/held/first') + get('/v1/count?to=1&thenFail=false').repeat(99));
	const signal = await gateway.handlers.begun('first');
	const cancelled = once(signal, 'abort');
	assert.equal((await gateway.fetch('/v1/probe/a')).status, 200);
	assert.deepEqual(gateway.handlers.ran, ['held', 'find']);
	assert.ok(!signal.aborted);
	// The 101st ends the connection.
	connection.write(get('/v1/probe/a'));
	await cancelled;
	assert.equal((await gateway.fetch('/v1/count?to=1')).status, 200);
});

test('a call may take longer than a request may', async () => {
	await using gateway = await openTestGateway({ limits });
	using connection = await gateway.connect();
	connection.write('GET /v1/held/long HTTP/1.1\r\nhost: gateway\r\n\r\n');
	await gateway.handlers.begun('long');
	// In the meantime, another connection reaches all limits.
	using other = await gateway.connect();
	await other.rest();
	gateway.handlers.release('long');
	assert.equal((await connection.response()).status, 200);
});

test('a client that does not read its response is cut off', async () => {
	await using gateway = await openTestGateway({ limits: { stallTimeoutMs: 200 } });
	using connection = await gateway.connect();
	connection.socket.pause();
	connection.write('GET /v1/large HTTP/1.1\r\nhost: gateway\r\n\r\n');
	const over = (): boolean =>
		gateway.fleet.telemetry.spans.list().some(({ name }) => name === 'GET /v1/large');
	while (!over()) await new Promise(setImmediate);
	connection.socket.resume();
	assert.ok((await connection.rest()).length < 30_000_000);
});

test('a client that reads its response slowly gets all of it', async () => {
	await using gateway = await openTestGateway({ limits: { stallTimeoutMs: 1_000 } });
	using connection = await gateway.connect();
	connection.write('GET /v1/large HTTP/1.1\r\nhost: gateway\r\n\r\n');
	// A pause after each tenth of the response: together longer than the limit.
	let pauses = 0;
	let received = 0;
	connection.socket.on('data', ({ length }) => {
		received += length;
		if (received < (pauses + 1) * 3_000_000) return;
		pauses++;
		connection.socket.pause();
		setTimeout(() => connection.socket.resume(), 150);
	});
	await connection.skipTo('x"}');
	assert.ok(pauses >= 9);
});

/** Writes `drop` every few milliseconds until disposed. */
function dripping(connection: RawConnection, drop: string): Disposable {
	const timer = setInterval(() => connection.write(drop), 20);
	return { [Symbol.dispose]: () => clearInterval(timer) };
}
