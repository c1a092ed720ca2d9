import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { connect as connectHttp2 } from 'node:http2';
import { request } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { connect, type TLSSocket } from 'node:tls';
import {
	bearerToken,
	clientCertificates,
	credentials,
	type Gateway,
	type GatewayOptions,
	gateway,
} from '@flotilla/gateway';
import { app, contract, service } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import { z } from 'zod';
import {
	type TestCertificate,
	testAuthority,
} from '../../../packages/flotilla/src/node/testing-certificates.ts';
import { ReflectingClient } from './testing-grpc.ts';

const Caller = z.object({ subject: z.string(), tenant: z.string().optional() });
const Door = contract('door', {
	version: 1,
	queries: {
		knock: { output: Caller, http: 'GET /knock', auth: 'public' },
		read: { output: z.object({ text: z.string() }), http: 'GET /read', auth: 'public' },
		enter: { output: Caller, http: 'GET /enter', auth: 'stock' },
	},
});
const door = service(Door, () => ({
	queries: {
		knock: (_, { principal }) => ({ subject: principal?.subject ?? 'nobody' }),
		read: () => ({ text: 'a'.repeat(2_000) }),
		enter: (_, { principal }) => ({
			subject: principal?.subject ?? 'nobody',
			tenant: principal?.tenant,
		}),
	},
}));

const servers = testAuthority();
const clients = testAuthority();
const warehouse = clients.issue('URI:spiffe://shop/warehouse');

interface TestGateway extends AsyncDisposable {
	readonly gateway: Gateway;
	/** Replaces the certificate of the gateway. */
	renew(next: TestCertificate): Promise<void>;
	/** Resolves when this message is logged. */
	logged(message: string): Promise<unknown>;
}

async function openGateway(
	auth?: (authority: string) => GatewayOptions['auth'],
): Promise<TestGateway> {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'tls-'));
	opened.defer(() => rm(directory, { recursive: true }));
	const [certificate, privateKey, authority] = ['gateway.pem', 'gateway.key', 'clients.pem'].map(
		(name) => join(directory, name),
	) as [string, string, string];
	const log = new EventEmitter();
	const renew = async (next: TestCertificate): Promise<void> => {
		await writeFile(certificate, next.certificate);
		await writeFile(privateKey, next.privateKey);
	};
	await renew(servers.issue('DNS:localhost'));
	await writeFile(authority, clients.authority);
	const fleet = opened.use(
		await run(app('doors', [door]), {
			dataDir: join(directory, 'data'),
			host: {
				...nodeHost(),
				logs: { write: ({ message }) => void log.emit(message), flush: async () => {} },
			},
		}),
	);
	const verifier = auth?.(authority);
	const tls = { certificate, privateKey };
	const options = {
		port: 0,
		docs: false,
		grpc: true,
		tls,
		cors: { origins: ['https://friend.example'] },
		...(verifier && { auth: verifier }),
	} as const;
	const server = opened.use(await gateway(fleet, options));
	const close = opened.move();
	const logged = (message: string) => once(log, message);
	return { gateway: server, renew, logged, [Symbol.asyncDispose]: () => close.disposeAsync() };
}

interface Reply {
	readonly status: number | undefined;
	readonly body: { readonly subject?: string; readonly detail?: string };
}

async function ask(
	{ gateway: server }: TestGateway,
	path: string,
	{ headers = {}, client }: { headers?: Record<string, string>; client?: TestCertificate } = {},
): Promise<Reply> {
	const sent = request(`${server.url.replace('127.0.0.1', 'localhost')}${path}`, {
		headers,
		agent: false,
		ca: servers.authority,
		...(client && { cert: client.certificate, key: client.privateKey }),
	}).end();
	const [response] = await once(sent, 'response');
	const chunks: Buffer[] = await response.toArray();
	return { status: response.statusCode, body: JSON.parse(Buffer.concat(chunks).toString()) };
}

/** The names in the certificate that a new connection gets. */
async function shownNames({ gateway: server }: TestGateway): Promise<string | undefined> {
	const { port } = server.address;
	const socket: TLSSocket = connect({ port, host: '127.0.0.1', rejectUnauthorized: false });
	await once(socket, 'secureConnect');
	const names = socket.getPeerX509Certificate()?.subjectAltName;
	socket.destroy();
	return names;
}

test('a renewed certificate counts without a restart, and half of one does not', async () => {
	await using door = await openGateway();
	assert.match(door.gateway.url, /^https:/);
	assert.equal((await ask(door, '/v1/knock')).status, 200);
	const next = servers.issue('DNS:localhost', 'DNS:renewed.example');
	await door.renew({ ...next, privateKey: clients.issue('DNS:other').privateKey });
	await door.logged('the renewed certificate cannot be used, so the old one stays');
	assert.equal(await shownNames(door), 'DNS:localhost');
	await door.renew(next);
	await door.logged('the gateway uses a renewed certificate');
	assert.equal(await shownNames(door), 'DNS:localhost, DNS:renewed.example');
	assert.equal((await ask(door, '/v1/knock')).status, 200);
});

test('a response is not compressed if another site may have sent its request with a certificate', async () => {
	await using door = await openGateway((authority) =>
		credentials(clientCertificates({ authority, scopes: { 'spiffe://shop/warehouse': [] } })),
	);
	for (const [site, coding] of [
		[{}, 'gzip'],
		[{ 'sec-fetch-site': 'same-origin' }, 'gzip'],
		[{ 'sec-fetch-site': 'cross-site' }, undefined],
	] as const) {
		const sent = request(`${door.gateway.url.replace('127.0.0.1', 'localhost')}/v1/read`, {
			headers: { ...site, 'accept-encoding': 'gzip' },
			agent: false,
			ca: servers.authority,
			cert: warehouse.certificate,
			key: warehouse.privateKey,
		}).end();
		const [response] = await once(sent, 'response');
		await response.toArray();
		assert.deepEqual([response.statusCode, response.headers['content-encoding']], [200, coding]);
	}
});

test('a certificate of a known client is a credential, and no other is', async () => {
	const operator = { subject: 'operator', issuer: 'test', scopes: ['stock'] };
	const token = 'the-token-of-the-operator';
	await using door = await openGateway((authority) =>
		credentials(
			bearerToken({ token, principal: operator }),
			clientCertificates({ authority, scopes: { 'spiffe://shop/warehouse': ['stock'] } }),
		),
	);
	const headers = { authorization: `Bearer ${token}` };
	const known = await ask(door, '/v1/enter', { client: warehouse });
	assert.deepEqual(known, { status: 200, body: { subject: 'spiffe://shop/warehouse' } });
	assert.equal((await ask(door, '/v1/enter', { headers })).body.subject, 'operator');
	assert.equal((await ask(door, '/v1/knock')).body.subject, 'nobody');
	assert.equal((await ask(door, '/v1/enter')).status, 401);
	for (const client of [
		clients.issue('URI:spiffe://shop/unknown'),
		clients.issue('DNS:constructor'),
		testAuthority().issue('URI:spiffe://shop/warehouse'),
	]) {
		for (const path of ['/v1/enter', '/v1/knock']) {
			const rejected = await ask(door, path, { client });
			assert.equal(rejected.status, 401);
			assert.match(rejected.body.detail ?? '', /certificate of the client is not accepted/);
		}
	}
	const two = await ask(door, '/v1/knock', { client: warehouse, headers });
	assert.equal(two.status, 401);
	assert.match(two.body.detail ?? '', /more than one credential/);
});

test('a certificate can belong to a tenant', async () => {
	const subject = 'spiffe://shop/warehouse';
	const known = { scopes: { [subject]: ['stock'] }, tenants: { [subject]: 'acme' } };
	await using door = await openGateway((authority) => clientCertificates({ ...known, authority }));
	const { body } = await ask(door, '/v1/enter', { client: warehouse });
	assert.deepEqual(body, { subject, tenant: 'acme' });
});

const knowsWarehouse = (authority: string) =>
	clientCertificates({ authority, scopes: { 'spiffe://shop/warehouse': ['stock'] } });

test('a client gets no second handshake, in which it could exchange its certificate', async () => {
	await using door = await openGateway(knowsWarehouse);
	const trust = { servername: 'localhost', ca: servers.authority };
	const socket = connect({ ...door.gateway.address, ...trust, maxVersion: 'TLSv1.2' });
	await once(socket, 'secureConnect');
	socket.renegotiate({}, () => {
		socket.write('GET /v1/enter HTTP/1.1\r\nHost: a\r\nConnection: close\r\n\r\n');
	});
	assert.match(await socket.toArray().then(String, String), /no renegotiation/);
});

test('a page of another origin cannot use the certificate of a browser', async () => {
	await using door = await openGateway(knowsWarehouse);
	for (const [headers, status] of [
		[{ origin: 'https://evil.example', 'sec-fetch-site': 'cross-site' }, 403],
		[{ origin: 'null' }, 403],
		[{ origin: 'https://friend.example', 'sec-fetch-site': 'cross-site' }, 200],
		[{ origin: 'null', 'sec-fetch-site': 'same-origin' }, 200],
		// A link.
		[{ 'sec-fetch-site': 'cross-site' }, 200],
	] as const) {
		assert.equal((await ask(door, '/v1/enter', { client: warehouse, headers })).status, status);
	}
});

test('one port speaks HTTP/1.1, HTTP/2 and gRPC, as each client asks', async () => {
	await using door = await openGateway();
	const url = door.gateway.url.replace('127.0.0.1', 'localhost');
	assert.deepEqual((await ask(door, '/v1/knock')).body, { subject: 'nobody' });
	const session = connectHttp2(url, { ca: servers.authority });
	const sent = session.request({ ':path': '/v1/knock' });
	assert.equal(Buffer.concat(await sent.toArray()).toString(), '{"subject":"nobody"}');
	assert.equal(session.alpnProtocol, 'h2');
	session.close();
	using client = await ReflectingClient.open(url, ['door.v1.Door'], servers.authority);
	assert.deepEqual(await client.call('door.v1.Door/Knock', {}), { subject: 'nobody' });
});

test('closing waits neither for encrypted connections that are silent, nor for clients that have left', async () => {
	const door = await openGateway();
	for (let count = 0; count < 20; count++) await shownNames(door);
	const { port } = door.gateway.address;
	const silent = connect({ port, host: '127.0.0.1', rejectUnauthorized: false });
	await once(silent, 'secureConnect');
	const startMs = performance.now();
	const closed = once(silent, 'close');
	await door[Symbol.asyncDispose]();
	await closed;
	assert.ok(performance.now() - startMs < 9_000, 'it would be cut off after ten seconds');
});

test('client certificates need TLS, and TLS needs its files', async () => {
	await using opened = new AsyncDisposableStack();
	const dataDir = await mkdtemp(join(tmpdir(), 'tls-'));
	opened.defer(() => rm(dataDir, { recursive: true }));
	const fleet = opened.use(await run(app('doors', [door]), { dataDir, logLevel: 'error' }));
	const rejected = { code: 'FLOTILLA_CONFIGURATION' };
	const auth = clientCertificates({ authority: 'clients.pem', scopes: {} });
	await assert.rejects(gateway(fleet, { port: 0, auth }), rejected);
	const tls = { certificate: join(dataDir, 'none.pem'), privateKey: join(dataDir, 'none.key') };
	await assert.rejects(gateway(fleet, { port: 0, tls }), rejected);
});
