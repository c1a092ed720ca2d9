import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Server } from 'node:http';
import { type ClientHttp2Session, type ClientHttp2Stream, connect, constants } from 'node:http2';
import { type AddressInfo, createConnection, createServer } from 'node:net';
import { after, before, test } from 'node:test';
import { promisify } from 'node:util';
import { nodeHost } from 'flotilla/engine';
import { fixedLimits, resolveGatewayLimits } from '../limits.ts';
import { openTestGateway, type TestGateway } from '../testing-gateway.ts';
import { Http2Sessions } from './http2-sessions.ts';

let gateway: TestGateway;
before(async () => {
	gateway = await openTestGateway({
		limits: { keepAliveTimeoutMs: 400, requestTimeoutMs: 500, headersTimeoutMs: 500 },
	});
});
after(() => gateway[Symbol.asyncDispose]());

function open(url = gateway.gateway.url): ClientHttp2Session {
	const session = connect(url);
	session.on('error', () => {});
	return session;
}

async function resultKindOf(stream: ClientHttp2Stream): Promise<[number, { code?: string }]> {
	const [headers] = await once(stream, 'response');
	const text = Buffer.concat(await stream.toArray()).toString();
	return [headers[':status'], JSON.parse(text)];
}

test('a host that differs from that of the request is rejected', async () => {
	const session = open();
	const [status] = await resultKindOf(
		session.request({ ':path': '/v1/probe/a', ':authority': 'gateway', host: 'other' }),
	);
	assert.equal(status, 400);
	session.close();
});

test('a body that arrives too slowly is rejected, and others on its connection are served', async () => {
	const session = open();
	const slow = session.request({
		':path': '/v1/things',
		':method': 'POST',
		'content-type': 'application/json',
	});
	slow.write('{');
	const rejected = resultKindOf(slow);
	assert.equal((await resultKindOf(session.request({ ':path': '/v1/probe/a' })))[0], 200);
	assert.deepEqual(
		(await rejected).map((part) => (part as { code?: string }).code ?? part),
		[408, 'FLOTILLA_REQUEST_TIMEOUT'],
	);
	session.close();
});

test('a connection without requests is closed, whatever else it sends', async () => {
	const session = open();
	await once(session, 'connect');
	const pings = setInterval(() => session.destroyed || session.ping(() => {}), 50);
	await once(session, 'close');
	clearInterval(pings);
});

/** A frame of HTTP/2 (RFC 9113, section 4.1). */
function frame(
	type: number,
	flags: number,
	stream: number,
	payload: readonly number[] = [],
): Buffer {
	const head = Buffer.alloc(9);
	head.writeUIntBE(payload.length, 0, 3);
	head.writeUInt8(type, 3);
	head.writeUInt8(flags, 4);
	head.writeUInt32BE(stream, 5);
	return Buffer.concat([head, Buffer.from(payload)]);
}

const settings = frame(4, 0, 0);
const ping = frame(6, 0, 0, [1, 2, 3, 4, 5, 6, 7, 8]);
/** `GET http://a/`, then its cancellation. */
const cancelled = (stream: number): Buffer =>
	Buffer.concat([
		frame(1, 5, stream, [0x82, 0x86, 0x84, 0x41, 1, 0x61]),
		frame(3, 0, stream, [0, 0, 0, 8]),
	]);

for (const [name, attack] of [
	['settings', () => settings],
	['pings', () => ping],
	['requests that are cancelled at once', (index: number) => cancelled(2 * index + 1)],
] as const) {
	test(`a few ${name} are fine, and a flood of them ends the connection`, async () => {
		// On a busy machine, the short timeouts of the shared gateway would end the connection first.
		await using own = await openTestGateway();
		using connection = await own.connect();
		const frames = (from: number, to: number): Buffer =>
			Buffer.concat(Array.from({ length: to - from }, (_, index) => attack(from + index)));
		connection.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
		connection.write(Buffer.concat([settings, frames(0, 20), ping]));
		// The response to the ping: nothing before it has ended the connection.
		await connection.until(frame(6, 1, 0, [1, 2, 3, 4, 5, 6, 7, 8]).toString('latin1'));
		connection.write(frames(20, 3_000));
		const reason = frame(7, 0, 0, [0, 0, 0, 0, 0, 0, 0, constants.NGHTTP2_ENHANCE_YOUR_CALM]);
		const ending = reason.subarray(-4).toString('latin1');
		assert.ok((await connection.rest()).includes(ending), 'it was closed for another reason');
	});
}

test('a client cannot keep an idle connection by leaving its own side open', async () => {
	const socket = createConnection({ ...gateway.gateway.address, allowHalfOpen: true });
	socket.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
	socket.resume().write(settings);
	// Only a write reveals that the other side is gone.
	const pings = setInterval(() => socket.write(ping), 50);
	await once(socket, 'error');
	clearInterval(pings);
});

test('a request that is cancelled before the gateway sees it gets no response, not even 100 Continue', async () => {
	using connection = await gateway.connect();
	const expect = [0, 6, ...Buffer.from('expect'), 12, ...Buffer.from('100-continue')];
	const headers = frame(1, 4, 1, [0x83, 0x86, 0x84, 1, 1, 0x61, ...expect]);
	connection.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
	connection.write(Buffer.concat([settings, headers, frame(3, 0, 1, [0, 0, 0, 8]), ping]));
	await connection.until(frame(6, 1, 0, [1, 2, 3, 4, 5, 6, 7, 8]).toString('latin1'));
	assert.equal((await gateway.fetch('/health/live')).status, 200);
});

test('a closing gateway completes requests in flight, and leaves no connection', async () => {
	await using closing = await openTestGateway();
	const session = open(closing.gateway.url);
	const held = resultKindOf(session.request({ ':path': '/v1/held/last' }));
	await closing.handlers.begun('last');
	const left = once(session, 'close');
	const closed = closing.gateway.close();
	const [, lastStream] = await once(session, 'goaway');
	assert.equal(lastStream, 1, 'it promises to serve requests that it will ignore');
	closing.handlers.release('last');
	assert.deepEqual(await held, [200, { name: 'last' }]);
	await Promise.all([left, closed]);
});

test('a ping after data is no flood: clients of gRPC measure the bandwidth so', async (t) => {
	const target = new Server();
	// The clock is frozen, so that the allowance does not grow on a slow machine.
	const clock = Object.assign(nodeHost().clock, { monotonicMs: () => 0 });
	const sessions = new Http2Sessions(target, clock, resolveGatewayLimits());
	const server = createServer({ noDelay: true }, (socket) => sessions.accept(socket));
	await once(server.listen(0, '127.0.0.1'), 'listening');
	const session = open(`http://127.0.0.1:${(server.address() as AddressInfo).port}`);
	t.after(() => {
		session.destroy();
		server.close();
	});
	const stream = session.request().on('error', () => {});
	const [, response] = await once(target, 'request');
	const ping = promisify(session.ping.bind(session, Buffer.alloc(8)));
	for (let count = 0; count < fixedLimits.controlFrames + 10; count++) {
		response.write('x');
		await once(stream, 'data');
		await ping();
	}
	await assert.rejects(async () => {
		for (let count = 0; count < fixedLimits.controlFrames + 10; count++) await ping();
	});
});

test('the 101st request at once on a connection is refused', async () => {
	await using own = await openTestGateway();
	using connection = await own.connect();
	const held = (_: unknown, index: number) => {
		const path = Buffer.from(`/v1/held/${index}`);
		return frame(1, 5, 2 * index + 1, [0x82, 0x86, 4, path.length, ...path, 1, 1, 0x61]);
	};
	connection.write('PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n');
	connection.write(Buffer.concat([settings, ...Array.from({ length: 101 }, held)]));
	await connection.until(
		frame(3, 0, 201, [0, 0, 0, constants.NGHTTP2_REFUSED_STREAM]).toString('latin1'),
	);
	// Some may still wait for their admission.
	await Promise.all(Array.from({ length: 100 }, (_, index) => own.handlers.begun(`${index}`)));
	assert.equal(own.handlers.ran.length, 100);
});

test('an address has a limited number of requests on all its connections together', async () => {
	await using own = await openTestGateway({ limits: { http2Requests: 4 } });
	const [first, second] = [open(own.gateway.url), open(own.gateway.url)];
	const held = ['a', 'b'].map((name) =>
		resultKindOf(first.request({ ':path': `/v1/held/${name}` })),
	);
	await own.handlers.begun('b');
	const find = () => resultKindOf(second.request({ ':path': '/v1/probe/a' }));
	await assert.rejects(find(), /NGHTTP2_REFUSED_STREAM/);
	for (const name of ['a', 'b']) own.handlers.release(name);
	await Promise.all(held);
	await promisify(first.ping.bind(first, Buffer.alloc(8)))();
	assert.equal((await find())[0], 200);
	for (const session of [first, second]) session.close();
});

test('a new address takes the place of the oldest request of the heaviest one', async () => {
	await using own = await openTestGateway({ limits: { http2Requests: 6 } });
	using sessions = new DisposableStack();
	const from = (localAddress: string) => {
		const { port } = own.gateway.address;
		const socket = () => createConnection({ host: '127.0.0.1', port, localAddress });
		return sessions.adopt(connect(own.gateway.url, { createConnection: socket }), (one) =>
			one.destroy(),
		);
	};
	const signals: AbortSignal[] = [];
	for (const address of '222334') {
		const name = `n${signals.length}`;
		const request = from(`127.0.0.${address}`).request({ ':path': `/v1/held/${name}` });
		request.on('error', () => {});
		signals.push(await own.handlers.begun(name));
	}
	const [status] = await resultKindOf(from('127.0.0.5').request({ ':path': '/v1/probe/a' }));
	assert.equal(status, 200);
	assert.deepEqual(
		signals.map(({ aborted }) => aborted),
		[true, false, false, false, false, false],
	);
});
