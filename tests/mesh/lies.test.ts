import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { after, test } from 'node:test';
import { connect } from 'node:tls';
import { connectingTls, type Mesh } from 'flotilla/engine';
import { type Address, staticRegistry } from 'flotilla/run';
import { MemberNetwork } from '../../packages/flotilla/src/consensus/member-network.ts';
import { frameKind } from '../../packages/flotilla/src/fabric/frame.ts';
import { FabricServer } from '../../packages/flotilla/src/fabric/server.ts';
import { RawPeer, rawNonce } from '../../packages/flotilla/src/fabric/testing-raw-peer.ts';
import { controlClient } from '../../packages/mesh/src/control/control-client.ts';
import { PrincipalTokens } from '../../packages/mesh/src/identity/principal-tokens.ts';
import { TrustStore } from '../../packages/mesh/src/identity/trust-store.ts';
import { loopback, Orders, Products, TestMesh, until } from './testing-mesh.ts';

const mesh = await TestMesh.open();
after(() => mesh.disposeAsync());
const products = (await mesh.run('products')).address as Address;
const { plane: orders } = await mesh.member('orders');
const { plane: payments } = await mesh.member('payments');
const { plane: edge } = await mesh.member('gateway');
const { plane: replica } = await mesh.member('products');
const forbidden = /"code":"FLOTILLA_FORBIDDEN"/;
const ada = { subject: 'ada', issuer: 'shop', scopes: ['user'] };

/** Sends one request with a good certificate. Returns the answer, or the refusal of the handshake. */
async function ask(
	{ tls, self }: Mesh,
	handler: string,
	body: object,
	{ serves = self.services, to = products } = {},
): Promise<string> {
	using peer = new RawPeer(connect({ ...to, ...connectingTls(tls, to.host) }));
	await peer.next();
	peer.send([frameKind.hello, 0, { wire: 1, instance: 'raw', nonce: rawNonce(), serves }]);
	const welcome = await peer.next();
	if (welcome?.kind !== frameKind.welcome) return String(welcome?.body);
	peer.send([frameKind.request, 1, body, handler]);
	return String((await peer.next())?.body);
}

function call(claims: object, operation = 'quote'): Promise<string> {
	return ask(orders, 'call', {
		to: `products@1/${operation}`,
		traceparent: '',
		depth: 0,
		internal: true,
		from: 'orders',
		...claims,
	});
}

/** Listens with a good certificate, and claims to run a service. */
async function impostor(plane: Mesh, ...serves: string[]): Promise<FabricServer> {
	const parts = { host: mesh.host, instance: 'liar', handlers: new Map(), refused: () => {} };
	const server = await FabricServer.listen({
		...parts,
		serves,
		listen: loopback,
		tls: plane.tls,
		token: undefined,
	});
	mesh.defer(() => server.drain().then(() => server.close()));
	return server;
}

test('orders cannot pass for another service, nor for the edge', async () => {
	assert.match(await call({}), /orders for undefined/);
	for (const from of ['erp', 'products', 'gateway', 'orders@1', undefined])
		assert.match(await call({ from }), forbidden, `${from}`);
	assert.match(await call({ transaction: `payments/${randomUUID()}` }), forbidden);
	assert.match(
		await ask(orders, 'call', {}, { serves: ['orders@1', 'payments@1'] }),
		/claims to run 'payments@1'/,
	);
});

test('the rule is checked before the input', async () => {
	assert.match(
		await call({ input: 5 }, 'find'),
		/No rule of the mesh allows orders to call products.find/,
	);
});

test('a principal needs a fresh token of the edge, or a rule that vouches', async () => {
	const token = edge.tokenOf(ada) ?? '';
	assert.match(await call({ principal: ada, principalToken: token }), /orders for ada/);
	assert.match(await call({ principal: ada }, 'reQuote'), /orders for ada/);
	const tokens = new PrincipalTokens(new TrustStore('shop.internal', mesh.host.clock));
	const admin = { ...ada, scopes: ['admin'] };
	const own = tokens.sign(admin, orders.identity, Date.now());
	for (const [principal, principalToken] of [
		[ada, undefined],
		[ada, 'a.b.c'],
		[ada, tokens.sign(ada, edge.identity, Date.now() - 70_000)],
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
		assert.match(await call({ principal, principalToken }), /without a valid token of the edge/);
	}
});

test('no handler opens a service to the certificate of another', async () => {
	const log = {
		emitter: 'products@1',
		events: ['products@1/changed'],
		after: 0,
		count: 1,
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
			['page', 'head', 'position', 'hold'].map((one) => [`log-${one}`, { ...log, reader: name }]),
		),
		'transaction-outcome': { transaction, participant: 'products', outcome: 'abort' },
		'transaction-question': { transaction },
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

test('a caller refuses an instance whose certificate lacks the service', async () => {
	const { address } = await impostor(payments, 'orders', 'orders@1');
	const caller = await mesh.run('gateway', {
		fabric: { registry: staticRegistry({ orders: [address] }) },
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
	const stranger = controlClient(mesh.control.url, { authority: orders.tls.authority ?? '' });
	mesh.defer(stranger.close);
	await assert.rejects(stranger.status(), { code: 'FLOTILLA_UNAUTHENTICATED' });
});
