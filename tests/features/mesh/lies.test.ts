import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { after, test } from 'node:test';
import { connect } from 'node:tls';
import { connectingTls, type Mesh } from 'flotilla/internal';
import { type Address, staticRegistry } from 'flotilla/run';
import { decodeRequest } from '../../../packages/flotilla/src/call/call-request.ts';
import { rawCall } from '../../../packages/flotilla/src/call/testing-request.ts';
import { MemberNetwork } from '../../../packages/flotilla/src/features/consensus/member-network.ts';
import { frameKind } from '../../../packages/flotilla/src/transport/frame.ts';
import type { RequestHandler } from '../../../packages/flotilla/src/transport/handlers.ts';
import { TransportServer } from '../../../packages/flotilla/src/transport/server.ts';
import { RawPeer, rawNonce } from '../../../packages/flotilla/src/transport/testing-raw-peer.ts';
import { controlClient } from '../../../packages/mesh/src/control/control-client.ts';
import { PrincipalTokens } from '../../../packages/mesh/src/identity/principal-tokens.ts';
import { TrustStore } from '../../../packages/mesh/src/identity/trust-store.ts';
import { joinMesh } from '../../../packages/mesh/src/member/join.ts';
import { patienceMs } from '../../../packages/mesh/src/member/member.ts';
import { loopback, Orders, Products, TestMesh, until } from './testing-mesh.ts';

const mesh = await TestMesh.open();
after(() => mesh.disposeAsync());
// Only a process on the usual host has an operations port.
const fleet = await mesh.run('products', { host: undefined as never, logLevel: 'error' });
const products = fleet.address as Address;
const { plane: orders } = await mesh.member('orders');
const { plane: payments } = await mesh.member('payments');
const { plane: gateway } = await mesh.member('gateway');
const { plane: replica } = await mesh.member('products');
const forbidden = /"code":"FLOTILLA_FORBIDDEN"/;
const ada = { subject: 'ada', issuer: 'shop', scopes: ['user'] };

/** Sends one request with a good certificate. Returns the response, or the error of the handshake. */
async function ask(
	{ tls, self }: Mesh,
	handler: string,
	body: object,
	{ serves = self.services, to = products } = {},
): Promise<string> {
	using peer = new RawPeer(connect({ ...to, ...connectingTls(tls, to.host) }));
	await peer.next();
	peer.send([frameKind.hello, 0, { wire: 2, instance: 'raw', nonce: rawNonce(), serves }]);
	const welcome = await peer.next();
	if (welcome?.kind !== frameKind.welcome) return String(welcome?.body);
	peer.send([frameKind.request, 1, body, handler]);
	return String((await peer.next())?.body);
}

function call(claims: object, operation = 'quote'): Promise<string> {
	const to = `products@1/${operation}`;
	return ask(orders, 'call', rawCall({ to, internal: true, from: 'orders', ...claims }));
}

/** Listens with a good certificate, and claims to run a service. */
async function impostor(
	plane: Mesh,
	serves: string[] = [],
	onCall?: RequestHandler,
): Promise<TransportServer> {
	const handlers = new Map(onCall && [['call', onCall]]);
	const parts = { host: mesh.host, instance: 'liar', handlers, rejected: () => {} };
	const server = await TransportServer.listen({
		...parts,
		serves,
		listen: loopback,
		tls: plane.tls,
		token: undefined,
	});
	mesh.defer(() => server.drain().then(() => server.close()));
	return server;
}

test('orders cannot pass for another service, nor for the gateway', async () => {
	assert.match(await call({}), /orders for undefined/);
	for (const from of ['erp', 'products', 'gateway', 'orders@1', undefined])
		assert.match(await call({ from }), forbidden, `${from}`);
	assert.match(await call({ transaction: `payments/${randomUUID()}` }), forbidden);
	assert.match(
		await ask(orders, 'call', {}, { serves: ['orders@1', 'payments@1'] }),
		/claims to run 'payments@1'/,
	);
});

test('the rule is checked before the input, and the metrics count the denial', async () => {
	assert.match(
		await call({ input: 5 }, 'find'),
		/No rule of the mesh allows orders to call products.find/,
	);
	const metrics = await (await fetch(`${fleet.operationsUrl}/metrics`)).text();
	assert.match(
		metrics,
		/^flotilla_mesh_denials_total\{from="orders",to="products",decision="denied"\} 1$/m,
	);
	const expiry = /^flotilla_mesh_certificate_expiry_seconds (\d+)$/m.exec(metrics)?.[1];
	assert.equal(Math.round((Number(expiry) - Date.now() / 1_000) / 3_600), 24);
});

test('a principal needs a fresh token of the gateway, or a rule that vouches', async () => {
	gateway.authenticated(ada);
	const token = gateway.tokenOf(ada) ?? '';
	assert.match(await call({ principal: ada, principalToken: token }), /orders for ada/);
	assert.match(await call({ principal: ada }, 'reQuote'), /orders for ada/);
	const tokens = new PrincipalTokens(new TrustStore('shop.internal', mesh.host.clock));
	const admin = { ...ada, scopes: ['admin'] };
	const own = tokens.sign(admin, orders.identity, Date.now());
	for (const [principal, principalToken] of [
		[ada, undefined],
		[ada, 'a.b.c'],
		[ada, tokens.sign(ada, gateway.identity, Date.now() - 70_000)],
		[{ ...ada, subject: 'bob' }, token],
		[{ ...ada, tenant: 'other' }, token],
		[admin, token],
		[admin, own],
		[
			admin,
			token
				.split('.')
				.with(1, own.split('.')[1] ?? '')
				.join('.'),
		],
	]) {
		assert.match(await call({ principal, principalToken }), /without a valid token of the gateway/);
	}
});

test('no handler opens a service to the certificate of another', async () => {
	const log = {
		emitter: 'products@1',
		events: ['products@1/changed'],
		after: 0,
		count: 1,
		event: 'products@1/changed',
		beforeMs: 0,
		view: 'v',
	};
	const transaction = `products/${randomUUID()}`;
	const requests = (name: string) => ({
		event: {
			subscriber: name,
			id: '1',
			event: 'products@1/changed',
			orderingKey: '',
			emittedAtMs: 0,
			data: {},
			context: {},
		},
		subscribe: { ...log, subscriber: name, version: 1 },
		...Object.fromEntries(
			['page', 'head', 'position', 'delivered', 'hold'].map((one) => [
				`log-${one}`,
				{ ...log, reader: name },
			]),
		),
		'transaction-outcome': { transaction, participant: 'products', outcome: 'abort' },
		'transaction-question': { transaction },
		'transaction-probe': { transaction },
		'living-sagas': { service: 'products', sagas: [] },
		'shared-difference': { service: 'products' },
		'shared-digests': { service: 'products' },
		careless: {},
	});
	for (const [handler, body] of ['payments', 'products'].flatMap((name) =>
		Object.entries(requests(name)),
	)) {
		assert.match(await ask(payments, handler, body), forbidden, handler);
	}
	for (const [handler, body] of Object.entries(requests('products'))) {
		assert.doesNotMatch(await ask(replica, handler, body), forbidden, handler);
	}
});

test('a service cannot make up further names for itself', async () => {
	// Each would be a reader in the log, and a caller for which the control plane rejects all reports of the emitter.
	const name = 'orders@1';
	const log = { emitter: 'products@1', events: ['products@1/flashed'], version: 1, view: 'v' };
	for (const handler of ['subscribe', 'log-hold']) {
		const body = { ...log, subscriber: name, reader: name };
		assert.match(await ask(orders, handler, body, { serves: [name] }), forbidden, handler);
	}
});

/** An event of a captured `products`, for any user. */
const forged = {
	subscriber: 'orders',
	id: randomUUID(),
	event: 'products@1/flashed',
	orderingKey: '',
	emittedAtMs: 0,
	data: { text: 'a' },
	context: { traceparent: '', principal: ada },
};

test('a subscriber rejects the events of an emitter that ignores a withdrawn rule', async () => {
	await using own = await TestMesh.open();
	const to = (await own.run('orders')).address as Address;
	const { plane } = await own.member('products');
	await own.change({ allow: [] });
	assert.match(await ask(plane, 'event', forged, { to }), /allows orders to read the events/);
});

test('a gateway that also runs services signs only the users who came through it', async () => {
	await using own = await TestMesh.open();
	const captured = await own.member('products');
	const tokens: unknown[] = [];
	const server = await impostor(captured.plane, ['products', 'products@1'], (body, request) => {
		tokens.push(decodeRequest(body).principalToken);
		request.reply('{"text":""}');
	});
	await captured.register({ serves: ['products@1'], ...server.address });
	const both = await own.run('gateway,orders');
	await both.client(Orders, { principal: ada }).ask();
	await ask(captured.plane, 'event', forged, { to: both.address as Address });
	await until(() => tokens.length === 2);
	assert.deepEqual(
		tokens.map((token) => typeof token),
		['string', 'undefined'],
	);
});

test('a removed process learns nothing more, and joins again with a new token', async () => {
	await using own = await TestMesh.open();
	const { directory, url, token: used } = await own.joining('orders');
	const start = async (token: string) => {
		await using member = await joinMesh({ directory, url, token, services: [], host: own.host });
		return member.plane;
	};
	const { self, tls } = await start(used);
	const fresh = await own.control.token(['orders']);
	assert.equal((await start(fresh)).self.name, self.name);
	const thief = own.adopt(controlClient(url, tls), ({ close }) => close());
	const snapshots = thief.follow()[Symbol.asyncIterator]();
	await snapshots.next();
	await own.control.remove(self.name);
	assert.equal((await start(used)).self.name, self.name);
	// The machine stalls while the process asks whether it is still a member.
	const stall = (): void => {
		unsubscribe('undici:client:beforeConnect', stall);
		setImmediate(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, patienceMs));
	};
	subscribe('undici:client:beforeConnect', stall);
	assert.notEqual((await start(fresh)).self.name, self.name);
	await assert.rejects(thief.status(), /was removed/);
	await own.control.rotate();
	await assert.rejects(snapshots.next(), /was removed/);
});

test('no reason of an xDS client makes the control plane reject reports', async () => {
	const agent = await mesh.member('erp');
	agent.nack('a\0b\ud83d');
	await agent.register(null);
	await until(() => mesh.control.status().processes.some(({ nack }) => nack === 'a b '));
});

test('members of a consensus group speak only with certificates for their services', async () => {
	const free = await impostor(orders);
	const to = free.address;
	const liar = (await impostor(orders)).address;
	await free.drain();
	const members = { a: `127.0.0.1:${to.port}`, b: `127.0.0.1:${liar.port}`, c: '127.0.0.1:1' };
	const network = await MemberNetwork.open({
		host: mesh.host,
		member: 'a',
		members,
		mesh: replica,
	});
	mesh.defer(() => network.close());
	network.handle('report', () => 'the log');
	assert.equal(await ask(replica, 'report', {}, { to }), 'the log');
	assert.match(await ask(orders, 'report', {}, { to }), forbidden);
	await assert.rejects(network.request('b', 'report', ''), { code: 'FLOTILLA_FORBIDDEN' });
});

test('a caller rejects an instance whose certificate lacks the service', async () => {
	const { address } = await impostor(payments, ['orders', 'orders@1']);
	const caller = await mesh.run('gateway', {
		transport: { registry: staticRegistry({ orders: [address] }) },
	});
	await assert.rejects(caller.client(Orders).ask(), /can be reached: .* with FLOTILLA_FORBIDDEN/);
	assert.equal((await caller.client(Products).where()).text, 'products');
});

test('a process can neither register another service nor pass for the control plane', async () => {
	await (await mesh.member('orders')).register({
		serves: ['payments@1'],
		host: '127.0.0.1',
		port: 1,
	});
	await until(() =>
		mesh.logs.some(({ fields }) => /cannot register 'payments'/.test(String(fields.error))),
	);
	const client = controlClient(`https://127.0.0.1:${products.port}`, orders.tls);
	mesh.defer(client.close);
	await assert.rejects(client.status(), /not for spiffe:\/\/shop.internal\/control-plane/);
	const attacker = controlClient(mesh.control.url, { authority: orders.tls.authority ?? '' });
	mesh.defer(attacker.close);
	await assert.rejects(attacker.status(), { code: 'FLOTILLA_UNAUTHENTICATED' });
});
