import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { openTestGateway } from './testing-gateway.ts';

const get = (path: string): string => `GET ${path} HTTP/1.1\r\nhost: gateway\r\n\r\n`;

test('a request in progress gets its response, with Connection: close', async () => {
	await using gateway = await openTestGateway();
	using connection = await gateway.connect();
	connection.write(get('/v1/held/a'));
	await gateway.handlers.begun('a');
	const closing = gateway.gateway.close();
	gateway.handlers.release('a');
	const response = await connection.response();
	assert.equal(response.status, 200);
	assert.equal(response.headers.get('connection'), 'close');
	assert.equal(response.body, '{"name":"a"}');
	assert.equal(await connection.rest(), '');
	await closing;
});

test('a request that is sent on an open connection at the moment of closing gets a response', async () => {
	await using gateway = await openTestGateway();
	const connections = await Promise.all(Array.from({ length: 20 }, () => gateway.connect()));
	// Half of the connections have been used, the others are new.
	for (const [index, connection] of connections.entries()) {
		if (index % 2 === 0) continue;
		connection.write(get('/v1/probe/first'));
		assert.equal((await connection.response()).status, 200);
	}
	using probe = await gateway.connect();
	const closing = gateway.gateway.close();
	// Once this request has its response, the gateway has been closing for a while.
	probe.write(get('/health/ready'));
	assert.equal((await probe.response()).status, 503);
	for (const connection of connections) connection.write(get('/v1/probe/last'));
	for (const connection of connections) {
		const response = await connection.response();
		assert.equal(response.status, 200);
		assert.equal(response.headers.get('connection'), 'close');
		connection[Symbol.dispose]();
	}
	await closing;
});

test('with a long idleLingerMs, a late request gets a response, and that ends the wait', async () => {
	await using patient = await openTestGateway({
		limits: { idleLingerMs: 600_000, drainMs: 600_000 },
	});
	using connection = await patient.connect();
	connection.write(get('/v1/probe/first'));
	await connection.response();
	const closing = patient.gateway.close();
	// By the time that this one has given up on its idle connection, the first would have, too.
	await using usual = await openTestGateway();
	using _idle = await usual.connect();
	await usual.gateway.close();
	connection.write(get('/v1/probe/last'));
	assert.equal((await connection.response()).headers.get('connection'), 'close');
	connection[Symbol.dispose]();
	await closing;
});

test('with an idleLingerMs of 0, it stops accepting at once, and still responds to a call in flight', async () => {
	await using hasty = await openTestGateway({ limits: { idleLingerMs: 0 } });
	using connection = await hasty.connect();
	connection.write(get('/v1/held/a'));
	await hasty.handlers.begun('a');
	const closing = hasty.gateway.close();
	await setImmediate();
	await assert.rejects(hasty.connect(), { code: 'ECONNREFUSED' });
	hasty.handlers.release('a');
	assert.equal((await connection.response()).status, 200);
	await closing;
});

test('clients that connect and send without a pause lose nothing when it closes', async () => {
	await using gateway = await openTestGateway();
	const connections = await Promise.all(Array.from({ length: 100 }, () => gateway.connect()));
	const sending = connections.map(async (connection) => {
		for (;;) {
			connection.write(get('/v1/probe/a'));
			const response = await connection.response();
			assert.equal(response.status, 200);
			if (response.headers.get('connection') === 'close') return;
		}
	});
	// Most of the requests are still on their way now.
	await gateway.gateway.close();
	await Promise.all(sending);
	for (const connection of connections) connection[Symbol.dispose]();
});

test('for a moment it accepts connections that come while it says that it is not ready', async () => {
	await using gateway = await openTestGateway();
	const closing = gateway.gateway.close();
	for (const [path, status] of [
		['/health/ready', 503],
		['/v1/probe/a', 200],
	] as const) {
		using connection = await gateway.connect();
		connection.write(get(path));
		const response = await connection.response();
		assert.equal(response.status, status);
		assert.equal(response.headers.get('connection'), 'close');
	}
	await closing;
	await assert.rejects(gateway.connect(), { code: 'ECONNREFUSED' });
});

test('clients that keep connecting do not delay it, and only requests that get a response run', async () => {
	await using gateway = await openTestGateway();
	let response = 0;
	const first = Promise.withResolvers<void>();
	const clients = Array.from({ length: 20 }, async () => {
		for (;;) {
			const connection = await gateway.connect().catch(() => undefined);
			if (connection === undefined) return;
			using _ = connection;
			connection.write(get('/v1/probe/a'));
			// A connection that is reset at the end was never accepted.
			const reply = await connection.response().catch(() => undefined);
			if (reply === undefined) continue;
			assert.equal(reply.status, 200);
			response++;
			first.resolve();
		}
	});
	await first.promise;
	// The clients continue until the gateway has closed.
	await gateway.gateway.close();
	await Promise.all(clients);
	assert.equal(gateway.handlers.ran.length, response);
});

test('a partly received request gets a response when the rest arrives', async () => {
	await using gateway = await openTestGateway();
	using halfHead = await gateway.connect();
	using halfBody = await gateway.connect();
	halfHead.write('GET /v1/probe/half HTTP/1.1\r\nho');
	const body = '{"name":"a"}';
	halfBody.write(
		`POST /v1/things HTTP/1.1\r\nhost: gateway\r\ncontent-type: application/json\r\ncontent-length: ${body.length}\r\n\r\n{`,
	);
	using idle = await gateway.connect();
	idle.write(get('/v1/probe/a'));
	await idle.response();
	const closing = gateway.gateway.close();
	// By the time the idle connection is closed, the others would have been closed as well.
	assert.equal(await idle.rest(), '');
	halfHead.write('st: gateway\r\n\r\n');
	halfBody.write(body.slice(1));
	assert.equal((await halfHead.response()).status, 200);
	assert.equal((await halfBody.response()).status, 201);
	await closing;
});

test('it says that it is not ready as soon as it closes', async () => {
	await using gateway = await openTestGateway();
	using connection = await gateway.connect();
	connection.write(get('/v1/held/a'));
	await gateway.handlers.begun('a');
	using probe = await gateway.connect();
	const closing = gateway.gateway.close();
	probe.write(get('/health/ready'));
	const response = await probe.response();
	assert.equal(response.status, 503);
	assert.match(response.body, /^\{"ready":false\}$/);
	gateway.handlers.release('a');
	await closing;
});

test('new connections are refused, and the port is free again', async () => {
	await using gateway = await openTestGateway();
	using connection = await gateway.connect();
	connection.write(get('/v1/held/a'));
	await gateway.handlers.begun('a');
	const closing = gateway.gateway.close();
	gateway.handlers.release('a');
	await closing;
	await assert.rejects(gateway.connect(), { code: 'ECONNREFUSED' });
	await using next = await openTestGateway({ port: gateway.gateway.address.port });
	assert.equal((await next.fetch('/health/live')).status, 200);
});

test('event streams end, and say that it is not the end of their values', async () => {
	await using gateway = await openTestGateway();
	using connection = await gateway.connect();
	connection.write(get('/v1/count?to=1&thenFail=false'));
	await connection.until('data: {"number":1}');
	await gateway.gateway.close();
	const rest = await connection.rest();
	assert.match(rest, /event: problem\ndata: .*"FLOTILLA_UNAVAILABLE"/);
	assert.match(rest, /0\r\n\r\n$/);
	gateway.handlers.release('count');
});

test('a request that does not end in time is cut off', async () => {
	await using gateway = await openTestGateway({ limits: { drainMs: 200 } });
	using connection = await gateway.connect();
	connection.write(get('/v1/held/a'));
	const signal = await gateway.handlers.begun('a');
	await gateway.gateway.close();
	assert.equal(await connection.rest(), '');
	await aborted(signal);
	gateway.handlers.release('a');
});

test('closing does not wait for connections without a request', async () => {
	await using gateway = await openTestGateway();
	using silent = await gateway.connect();
	// Connections are accepted in order: once this one has a response, the other one is accepted.
	using speaking = await gateway.connect();
	speaking.write(get('/v1/probe/a'));
	await speaking.response();
	const startMs = performance.now();
	await gateway.gateway.close();
	assert.equal(await silent.rest(), '');
	assert.ok(performance.now() - startMs < 5_000);
});

test('a second close waits for the first', async () => {
	await using gateway = await openTestGateway();
	assert.equal(gateway.gateway.close(), gateway.gateway.close());
	await gateway.gateway.close();
});

test('while the services behind it are closed, callers are asked to come back later', async () => {
	await using gateway = await openTestGateway();
	await gateway.fleet.close();
	const response = await gateway.fetch('/v1/probe/a');
	assert.equal(response.status, 503);
	assert.equal(response.headers.get('retry-after'), '1');
	assert.equal(((await response.json()) as { code: string }).code, 'FLOTILLA_UNAVAILABLE');
	assert.equal((await gateway.fetch('/health/ready')).status, 503);
	assert.equal((await gateway.fetch('/health/live')).status, 200);
});

test('a call is cancelled when its client disconnects', async () => {
	await using gateway = await openTestGateway();
	const connection = await gateway.connect();
	connection.write(get('/v1/held/a'));
	const signal = await gateway.handlers.begun('a');
	connection.socket.destroy();
	await aborted(signal);
	gateway.handlers.release('a');
});

/** Waits until a call is cancelled, and checks that its client is the cause, not its deadline. */
async function aborted(signal: AbortSignal): Promise<void> {
	if (!signal.aborted) await new Promise((resolve) => signal.addEventListener('abort', resolve));
	assert.equal((signal.reason as { code: string }).code, 'FLOTILLA_CANCELLED');
}
