import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import {
	type ClientHttp2Session,
	type ClientHttp2Stream,
	connect,
	type OutgoingHttpHeaders,
} from 'node:http2';
import { connect as connectSocket } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { app, contract, service, stream } from 'flotilla';
import { run } from 'flotilla/run';
import { z } from 'zod';
import { route } from '../custom-route.ts';
import { gateway } from '../gateway.ts';

const MB = 1_000_000;
const Text = z.object({ text: z.string() });
const open = { output: Text, auth: 'public' } as const;
const Files = contract('files', {
	version: 1,
	queries: {
		get: { ...open, http: 'GET /file' },
		huge: { ...open, http: 'GET /huge' },
		late: open,
		follow: { ...open, output: stream(Text), http: 'GET /follow' },
	},
	commands: { make: { ...open, http: 'POST /file', idempotent: true } },
});
const file = { text: 'x'.repeat(MB) };

/** A gateway whose services return a megabyte. `huge` is more than the buffers of a socket take. */
async function openFiles(t: TestContext, responsesBytes: number) {
	const opened = new AsyncDisposableStack();
	t.after(() => opened.disposeAsync());
	const lateCalls: (() => void)[] = [];
	const files = service(Files, () => ({
		queries: {
			get: () => file,
			huge: () => ({ text: file.text.repeat(12) }),
			late: () => new Promise((resolve) => lateCalls.push(() => resolve({ text: '' }))),
			follow: async function* () {
				for (;;) yield file;
			},
		},
		commands: { make: () => file },
	}));
	const { path: dataDir } = opened.use(await mkdtempDisposable(join(tmpdir(), 'unsent-')));
	const fleet = opened.use(await run(app('files', [files]), { dataDir, logLevel: 'error' }));
	const server = opened.use(
		await gateway(fleet, {
			port: 0,
			graphql: true,
			grpc: true,
			routes: [route('GET /own', { auth: 'public' }, () => new Response(file.text))],
			trustedProxies: ['127.0.0.1'],
			limits: { responsesBytes },
		}),
	);
	const sessions = new Map<string, ClientHttp2Session>();
	/** A connection for each address. Its streams take headers, and no byte of a body. */
	const sessionOf = (address: string): ClientHttp2Session => {
		const session =
			sessions.get(address) ?? connect(server.url, { settings: { initialWindowSize: 0 } });
		sessions.set(address, session);
		return opened.adopt(session, () => session.destroy());
	};
	opened.defer(() => {
		for (const finish of lateCalls) finish();
	});
	return {
		opened,
		server,
		send: ({ body, ...headers }: Unread, address: string) => {
			const request = sessionOf(address).request({ ...headers, 'x-forwarded-for': address });
			if (body !== undefined) request.end(body as string);
			return request.on('error', () => {});
		},
		get: async (address: string, path = '/v1/file', method = 'GET') => {
			const headers = { 'x-forwarded-for': address, 'accept-encoding': 'identity' };
			const response = await fetch(`${server.url}${path}`, { method, headers });
			return { status: response.status, body: await response.text() };
		},
	};
}

type Unread = OutgoingHttpHeaders;
const post = (path: string, type: string, body: string): Unread => ({
	':method': 'POST',
	':path': path,
	'content-type': type,
	body,
});
const graphql = (query: string) => post('/graphql', 'application/json', JSON.stringify({ query }));
const grpc = (name: string) => post(`/files.v1.Files/${name}`, 'application/grpc', '\0'.repeat(5));

const unread: Readonly<Record<string, Unread>> = {
	REST: { ':path': '/v1/file' },
	'an event stream': { ':path': '/v1/follow' },
	'a route of the user': { ':path': '/own' },
	GraphQL: graphql('{ filesGet { text } }'),
	'a subscription': graphql('subscription { filesFollow { text } }'),
	gRPC: grpc('Get'),
	'a stream of gRPC': grpc('Follow'),
	Connect: post('/files.v1.Files/Get', 'application/json', '{}'),
};

for (const [name, request] of Object.entries(unread)) {
	test(`unread responses of ${name} use up the share of their client, and no more`, async (t) => {
		const { send, get } = await openFiles(t, 10.5 * MB);
		const streams: ClientHttp2Stream[] = [];
		for (let count = 0; count < 12; count++) {
			streams.push(send(request, '192.0.2.1'));
			await new Promise((resolve) => streams.at(-1)?.on('response', resolve).on('close', resolve));
		}
		assert.equal((await get('192.0.2.1')).status, 503);
		assert.equal((await get('192.0.2.1', '/health/live')).status, 200);
		assert.equal((await get('198.51.100.1')).status, 200);
		for (const one of streams) one.close(8);
		while ((await get('192.0.2.1')).status !== 200) await new Promise(setImmediate);
	});
}

test('a response of GraphQL counts while it waits for another field', async (t) => {
	const { send, get } = await openFiles(t, 10.5 * MB);
	for (let count = 0; count < 12; count++) {
		send(graphql('{ filesGet { __typename } filesLate { text } }'), '192.0.2.1');
	}
	let attempts = 0;
	while ((await get('192.0.2.1')).status !== 503) assert.ok(++attempts < 50);
	assert.equal((await get('198.51.100.1')).status, 200);
});

test('a newcomer takes the room of the heaviest of several attackers', async (t) => {
	const { send, get } = await openFiles(t, 10.5 * MB);
	const streams: ClientHttp2Stream[] = [];
	for (const attacker of '111111222233344') {
		streams.push(send({ ':path': '/v1/file' }, `192.0.2.${attacker}`));
		await once(streams.at(-1) ?? assert.fail(), 'response');
	}
	assert.equal((await get('198.51.100.1')).status, 200);
	const [oldest = assert.fail()] = streams;
	if (!oldest.closed) await new Promise((resolve) => oldest.resume().on('close', resolve));
});

test('a command whose response has no room says that it took effect', async (t) => {
	const { send, get } = await openFiles(t, 2.5 * MB);
	await once(send({ ':path': '/v1/file' }, '192.0.2.1'), 'response');
	const effects = [];
	for (const method of ['GET', 'POST']) {
		const { code, effect } = JSON.parse((await get('192.0.2.1', '/v1/file', method)).body);
		effects.push(`${code} ${effect}`);
	}
	assert.deepEqual(effects, ['FLOTILLA_OVERLOADED none', 'FLOTILLA_OVERLOADED done']);
});

test('unread responses of HTTP/1.1 count too, and a client that reads is never rejected', async (t) => {
	const { opened, server, get } = await openFiles(t, 25 * MB);
	for (let count = 0; count < 3; count++)
		assert.equal((await get('192.0.2.1', '/v1/huge')).status, 200);
	const socket = connectSocket(server.address.port, '127.0.0.1');
	opened.defer(() => void socket.destroy());
	socket.write('GET /v1/huge HTTP/1.1\r\nhost: a\r\nx-forwarded-for: 192.0.2.1\r\n\r\n');
	await once(socket, 'readable');
	assert.equal((await get('192.0.2.1', '/v1/huge')).status, 503);
	assert.equal((await get('198.51.100.1', '/v1/huge')).status, 200);
});
