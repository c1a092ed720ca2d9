import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { once } from 'node:events';
import type { Duplex } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import type { GatewayOptions } from '../gateway.ts';
import { proxy } from '../proxy-route.ts';
import { openTestGateway } from '../testing-gateway.ts';
import { Upstream } from './testing-upstream.ts';

const ada = 'Authorization: Bearer user-token-ada\r\n';
const smuggled = 'GET /chat/admin HTTP/1.1\r\nHost: a\r\n\r\n';

function handshake(path: string, more = ''): string {
	return `GET ${path} HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n${more}\r\n`;
}

/** A gateway in front of a service that greets in a text frame, and then echoes bytes. */
async function openChat(options: GatewayOptions = {}) {
	const opened = new AsyncDisposableStack();
	const service = opened.use(
		await Upstream.open(async (request, response) => {
			response.end(JSON.stringify(`plain ${await text(request)}`));
		}),
	);
	const sockets: Duplex[] = [];
	service.server.on('upgrade', ({ url, headers }, socket) => {
		sockets.push(socket.on('error', () => {}));
		if (url === '/chat/rejecting')
			return void socket.resume().end('HTTP/1.1 426 No\r\nContent-Length: 0\r\n\r\n');
		const key = url === '/chat/pretending' ? '' : headers['sec-websocket-key'];
		const proof = hash('sha1', `${key}258EAFA5-E914-47DA-95CA-C5AB0DC85B11`, 'base64');
		const name = headers['x-forwarded-user'] ?? 'you';
		socket.write(
			`HTTP/1.1 101 Yes\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Accept: ${proof}\r\n\r\n\x81\x06hi ${name}`,
			'latin1',
		);
		socket.pipe(socket);
	});
	const to = service.origin;
	const routes = [
		proxy('/chat/*', { to, auth: 'public', webSockets: true }),
		proxy('/staff/*', { to, auth: 'user', webSockets: true }),
		proxy('/plain/*', { to, auth: 'public' }),
	];
	const gateway = opened.use(await openTestGateway({ routes, ...options }));
	const send = async (bytes: string) => {
		const connection = opened.use(await gateway.connect());
		connection.write(bytes);
		return { connection, ...(await connection.response()) };
	};
	return { ...gateway, service, sockets, send, [Symbol.asyncDispose]: () => opened.disposeAsync() };
}

test('a WebSocket client reaches the service, and a closing gateway does not wait for it', async () => {
	await using chat = await openChat({ limits: { drainMs: 600_000 } });
	const socket = new WebSocket(`${chat.gateway.url}/chat/a`);
	const [{ data }] = await once(socket, 'message');
	assert.equal(data, 'hi you');
	await Promise.all([once(socket, 'close'), chat.gateway.close()]);
	assert.ok(chat.logs.some(({ fields }) => fields?.http_response_status_code === 101));
});

test('a WebSocket skips targets that do not accept connections', async () => {
	await using chat = await openChat();
	const to = { 'http://127.0.0.1:1': 9, 'http://127.0.0.1:2': 9, [chat.service.origin]: 1 };
	await chat.gateway.reconfigure({
		routes: [proxy('/*', { to, auth: 'public', webSockets: true })],
	});
	assert.equal((await chat.send(handshake('/a'))).status, 101);
});

test('a WebSocket needs the scope of its route, and passes all bytes until the service ends it', async () => {
	await using chat = await openChat();
	assert.equal((await chat.send(handshake('/staff/a'))).status, 401);
	assert.equal((await chat.send(handshake('/chat/../staff/a'))).status, 400);
	assert.equal(chat.sockets.length, 0);
	const { connection } = await chat.send(
		`${handshake('/staff/a', `${ada}X-Forwarded-User: eve\r\n`)}early`,
	);
	await chat.gateway.reconfigure({});
	const much = `${'\xff'.repeat(1_000_000)}!`;
	connection.write(much);
	assert.equal(await connection.until('!'), `\x81\x06hi adaearly${much}`);
	chat.sockets[0]?.end(much, 'latin1');
	assert.equal(await connection.rest(), much);
});

test('pages of other origins open no WebSocket, unless cors names them', async () => {
	await using chat = await openChat({ cors: { origins: ['https://friend.example'] } });
	const from = async (origin: string) =>
		(await chat.send(handshake('/chat/a', `Origin: ${origin}\r\n`))).status;
	const origins = ['https://evil.example', 'null', 'https://friend.example', 'http://a'];
	assert.deepEqual(await Promise.all(origins.map(from)), [403, 403, 101, 101]);
});

test('no tunnel opens without a complete handshake, so no request gets past the gateway', async () => {
	await using chat = await openChat();
	for (const [path, wanted] of [
		['/chat/rejecting', 426],
		['/chat/pretending', 502],
		['/plain/a', 200],
	] as const) {
		const { status, connection } = await chat.send(handshake(path) + smuggled);
		assert.deepEqual([status, await connection.rest()], [wanted, '']);
	}
	const h2c = await chat.send(
		'POST /chat/h2c HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: h2c\r\nContent-Length: 4\r\n\r\nbody',
	);
	assert.equal(h2c.body, '"plain body"');
	assert.deepEqual(
		chat.service.requests.map(({ url }) => url),
		['/plain/a', '/chat/h2c'],
	);
});

test('a handshake waits for the earlier response on its connection', async () => {
	await using chat = await openChat();
	const { status, connection } = await chat.send(smuggled + handshake('/chat/a'));
	assert.deepEqual([status, (await connection.response()).status], [200, 101]);
});

test('WebSockets count as streams, and a client that leaves frees its place and the service', async () => {
	await using chat = await openChat({ limits: { streams: 2 } });
	const { connection } = await chat.send(handshake('/chat/a'));
	assert.equal((await chat.send(handshake('/chat/b'))).status, 503);
	assert.equal((await chat.fetch('/v1/count?to=1')).status, 503);
	connection.socket.resetAndDestroy();
	await once(chat.sockets[0] ?? assert.fail(), 'close');
	assert.equal((await chat.send(handshake('/chat/c'))).status, 101);
});

test('a silent WebSocket ends', async () => {
	await using chat = await openChat({ limits: { keepAliveTimeoutMs: 100 } });
	const { status, connection } = await chat.send(handshake('/chat/a'));
	assert.equal(status, 101);
	await connection.rest();
});

test('a WebSocket ends when its token expires', async () => {
	let validMs = 100;
	const principal = { subject: 'ada', issuer: 'test', scopes: ['user'] };
	await using chat = await openChat({
		limits: { keepAliveTimeoutMs: 600_000 },
		auth: async () => ({ ...principal, expiresAtMs: Date.now() + validMs }),
	});
	// On a busy machine the token may expire before the handshake is complete.
	for (let received = ''; !received.includes('hi ada'); validMs *= 2) {
		using connection = await chat.connect();
		connection.write(handshake('/staff/a', ada));
		received = await connection.rest();
	}
});
