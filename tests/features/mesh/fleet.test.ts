import assert from 'node:assert/strict';
import { once } from 'node:events';
import { statSync } from 'node:fs';
import { createServer, get, type RequestListener } from 'node:http';
import { type AddressInfo, connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { meshLimits, meshProxy, storedIdentity } from '@flotilla/mesh';
import { inspectMembers } from 'flotilla/internal/replication';
import { replicated } from 'flotilla/replication';
import { staticRegistry } from 'flotilla/run';
import { freePorts } from '../../../benchmarks/src/load/ports.ts';
import {
	newPrivateKey,
	publicKeyOf,
	signLeaf,
} from '../../../packages/mesh/src/identity/certificates.ts';
import { loopback, Orders, outcome, Products, policy, TestMesh, until } from './testing-mesh.ts';

const ofGateway = policy.allow.slice(0, 1);

for (const processes of [['products', 'orders'], ['products,orders']]) {
	test(`a withdrawn rule stops calls, events and streams, with the processes ${processes.join(' and ')}`, async () => {
		await using mesh = await TestMesh.open();
		for (const name of processes) await (await mesh.run(name)).ready();
		const gateway = await mesh.run('gateway');
		const orders = gateway.client(Orders, {
			principal: { subject: 'ada', issuer: 'shop', scopes: [] },
		});
		const products = gateway.client(Products);
		assert.equal(await outcome(orders.ask()), 'orders for ada');
		await products.change({ text: 'a' });
		await until(() => mesh.heard.length === 2);
		assert.deepEqual(mesh.heard.splice(0).sort(), ['changed a', 'flashed a, orders for undefined']);

		await mesh.change({ allow: ofGateway, enforce: false });
		assert.equal(await outcome(orders.ask()), 'orders for ada');
		await mesh.change({ allow: ofGateway });
		await assert.rejects(orders.ask(), { effect: 'none' });
		await mesh.change({ allow: ofGateway, enforce: true });
		const counted = () => mesh.control.status().calls.find(({ from }) => from === 'orders');
		assert.partialDeepStrictEqual(counted(), { to: 'products', denied: 1, wouldDeny: 1 });

		await products.change({ text: 'b' });
		await until(() =>
			mesh.logs.some(({ fields }) => /read the events of products/.test(String(fields.error))),
		);
		assert.equal(mesh.heard.length, 0);
		await assert.rejects(
			async () => {
				for await (const _ of products.ticks()) await mesh.change({ allow: policy.allow.slice(1) });
			},
			{ code: 'FLOTILLA_FORBIDDEN' },
		);
		await assert.rejects(products.change({ text: 'c' }), {
			code: 'FLOTILLA_FORBIDDEN',
			effect: 'none',
		});
		await until(() => mesh.heard.length > 0);
		assert.deepEqual(mesh.heard, ['changed b']);
	});
}

test('a two-phase commit needs a rule for its commands, and no other', async () => {
	await using mesh = await TestMesh.open();
	await mesh.run('products');
	await (await mesh.run('orders')).ready();
	const orders = (await mesh.run('gateway')).client(Orders);
	await assert.rejects(orders.changeBoth({ text: 'a' }), { effect: 'none' });
	await mesh.change({
		allow: [...policy.allow, { from: 'orders', to: 'products', operations: ['change'] }],
	});
	await orders.changeBoth({ text: 'b' });
	await until(() => mesh.heard.includes('changed b'));
	assert.ok(!mesh.heard.includes('changed a'));
});

test('members replicate their databases with the certificates of a mesh', async () => {
	await using mesh = await TestMesh.open();
	const members = Object.fromEntries(
		(await freePorts(3)).map((port, index) => [`m${index}`, `127.0.0.1:${port}`]),
	);
	await Promise.all(
		Object.keys(members).map((member) =>
			mesh.run(`products,orders-${member}`, { databases: replicated({ member, members }) }),
		),
	);
	await (await mesh.run('gateway')).client(Products).change({ text: 'a' });
	await until(() => mesh.heard.includes('changed a'));
	const identity = await storedIdentity(`${mesh.directory}/products,orders-m0`);
	const inspect = () => inspectMembers({ host: mesh.host, members, mesh: identity });
	await until(async () => (await inspect()).some(({ role }) => role === 'leader'));
});

test('calls follow the split, whatever the number of instances', async () => {
	await using mesh = await TestMesh.open();
	await mesh.change({ split: { products: { stable: 95, next: 5 } } });
	for (const [index, release] of ['stable', 'next', 'next', 'old'].entries())
		await mesh.run(`products-${release}${index}`, { transport: { release } });
	const products = (await mesh.run('gateway')).client(Products);
	await until(async () => /stable/.test(await outcome(products.where())));
	await until(async () => /next/.test(await outcome(products.where())));
	const responses: string[] = [];
	while (responses.length < 2_000)
		responses.push(
			...(await Promise.all(Array.from({ length: 20 }, () => outcome(products.where())))),
		);
	assert.ok(Math.abs(responses.filter((one) => one.includes('stable')).length - 1_900) <= 60);
});

test('without the control plane a process starts from its disk, and no new one joins', async () => {
	await using mesh = await TestMesh.open();
	await mesh.run('products');
	const used = await mesh.joining('gateway');
	const unused = await mesh.joining('gateway');
	await (await mesh.run('gateway', { mesh: used })).close();
	await assert.rejects(mesh.control.setPolicy({ ...policy, allow: [{ from: 'order', to: '*' }] }));
	assert.match(String(mesh.control.status().policyError), /Did you mean 'orders'/);
	assert.equal(mesh.control.status().revision, 1);
	await mesh.control[Symbol.asyncDispose]();

	const gateway = await mesh.run('gateway', { mesh: { url: used.url } });
	assert.equal(await outcome(gateway.client(Products).where()), 'products');
	await assert.rejects(
		mesh.run('gateway-2', { mesh: unused }),
		/control plane .* cannot be reached/,
	);

	await mesh.serve(Number(new URL(used.url).port));
	await assert.rejects(mesh.run('gateway-2', { mesh: used }), /used by another process/);
	await assert.rejects(mesh.run('orders', { mesh: unused }), /names only gateway/);
	for (const file of ['control/authority/state.json', 'gateway/mesh/member.json']) {
		assert.equal(statSync(`${mesh.directory}/${file}`).mode & 0o777, 0o600);
	}
});

test('an expired certificate opens no connection, from its process or to it', async () => {
	await using mesh = await TestMesh.open();
	await mesh.run('products');
	const { clock, network } = mesh.host;
	const { state } = (
		await import(`${mesh.directory}/control/authority/state.json`, { with: { type: 'json' } })
	).default;
	const privateKey = newPrivateKey();
	const names = { uris: ['spiffe://shop.internal/orders-1'], dnsNames: ['orders.shop.internal'] };
	const certificate = signLeaf(state.authorities.signing, {
		...names,
		publicKey: publicKeyOf(privateKey),
		nowMs: Date.now(),
		lifeMs: -5_000,
	});
	const expired = await network.listen({ ...loopback, tls: { certificate, privateKey } }, () => {});
	mesh.defer(() => expired.close());
	const gateway = await mesh.run('gateway', {
		transport: { registry: staticRegistry({ orders: [expired.address] }) },
	});
	const connected = (await mesh.run('gateway-2')).client(Products);
	await connected.where();
	const code = 'FLOTILLA_IDENTITY_EXPIRED';
	await assert.rejects(gateway.client(Orders).ask(), {
		code,
		message: new RegExp(`:${expired.address.port}`),
	});
	clock.wallMs = () => Date.now() + 90_000_000;
	await assert.rejects(gateway.client(Products).where(), {
		code,
		message: /spiffe:\/\/shop.internal\/gateway-/,
	});
	await assert.rejects(connected.where(), { code });
});

test('a join token of another authority does not hide that the stored certificate has expired', async () => {
	await using mesh = await TestMesh.open();
	await using other = await TestMesh.open();
	const joining = await mesh.joining('products');
	await (await mesh.run('products', { mesh: joining })).close();
	mesh.host.clock.wallMs = () => Date.now() + 90_000_000;
	const stale = { ...joining, token: (await other.joining('products')).token };
	await assert.rejects(mesh.run('products', { mesh: stale }), {
		message: /cannot be reached.*stored certificate is unusable.*expired/,
	});
});

test('a proxy speaks mutual TLS for a plain HTTP app, in both directions', async () => {
	await using mesh = await TestMesh.open();
	await mesh.run('products');
	const script = mesh.use(
		createServer(async (request, response) => {
			const { url, headers } = request;
			response.end(
				`${url} ${headers['flotilla-peer']} ${headers.flotilla_peer} ${await text(request)}`,
			);
		}),
	);
	await once(script.listen(loopback), 'listening');
	const proxy = async (service: string, to?: typeof loopback) =>
		mesh.use(
			await meshProxy(service, {
				...(await mesh.joining(service)),
				to,
				listen: loopback,
				localPort: 0,
			}),
		).localUrl;
	const erp = await proxy('erp', { ...loopback, port: (script.address() as AddressInfo).port });
	const [gateway, orders] = [await proxy('gateway'), await proxy('orders')];
	const post = async (url: string, headers = {}): Promise<string> => {
		const response = await fetch(url, {
			method: 'POST',
			body: '{}',
			headers: { 'content-type': 'application/json', ...headers },
		});
		return `${response.status} ${await response.text()}`;
	};
	assert.equal(
		await post(`${gateway}/erp/a?b`, { 'flotilla-peer': 'x', flotilla_peer: 'x' }),
		'200 /a?b gateway undefined {}',
	);
	assert.match(await post(`${orders}/erp/a`), /^403 .*allows orders/);
	assert.match(
		await post(`${gateway}/erp/a`, { origin: 'https://evil.example' }),
		/^403 .*browsers/,
	);
	for (const headers of [{ host: 'evil.example' }, { 'sec-fetch-site': 'cross-site' }]) {
		const [response] = await once(get(`${gateway}/erp/a`, { headers }), 'response');
		assert.match(await text(response), /none of browsers/);
	}
	assert.match(
		await post(`${erp}/products/products.v1.Products/Quote`),
		/^200 .*erp for undefined/,
	);
	assert.match(await post(`${erp}/products/products.v1.Products/Find`), /^403/);
	assert.match(await post(`${erp}/products/orders.v1.Orders/Ask`), /^404/);
	assert.match(await post(`${erp}/nothing/`), /^503 .*no instance/);

	const liar = await mesh.member('payments');
	const { httpsPort } = liar.plane.snapshot.instances[0] ?? {};
	await liar.register({ serves: ['payments'], host: '127.0.0.1', httpsPort });
	// This proxy has an open connection to that port, which was verified for another name.
	await until(async () => {
		await post(`${erp}/products/products.v1.Products/Quote`);
		const response = await post(`${erp}/payments/`);
		assert.match(response, /^503/);
		return /altnames/.test(response);
	});
});

/** Starts a proxy, in front of an app if there is a port. Returns its URL for outbound calls. */
async function proxyIn(mesh: TestMesh, service: string, port?: number): Promise<string> {
	const to = port === undefined ? undefined : { ...loopback, port };
	const options = { ...(await mesh.joining(service)), to, listen: loopback, localPort: 0 };
	return mesh.use(await meshProxy(service, options)).localUrl;
}

async function processIn(mesh: TestMesh, listener: RequestListener): Promise<number> {
	const script = mesh.use(createServer(listener));
	await once(script.listen(loopback), 'listening');
	return (script.address() as AddressInfo).port;
}

test('only the gateway and a caller that vouches can name a user or a tenant to an external app', async () => {
	await using mesh = await TestMesh.open();
	const rules = [
		{ from: 'orders', to: 'erp' },
		{ from: 'payments', to: 'erp', vouches: true },
	] as const;
	await mesh.change({ allow: [...policy.allow, ...rules] });
	const port = await processIn(mesh, ({ headers }, response) => {
		response.end(
			Object.keys(headers)
				.filter((name) => name.startsWith('x'))
				.join(),
		);
	});
	await proxyIn(mesh, 'erp', port);
	const names = ['x-own', 'x-forwarded-tenant', 'x.forwarded.user', 'x_forwarded_user'];
	const headers = Object.fromEntries(names.map((name) => [name, 'a']));
	for (const [caller, expected] of [
		['gateway', 'x-own,x-forwarded-tenant'],
		['payments', 'x-own,x-forwarded-tenant'],
		['orders', 'x-own'],
	] as const) {
		const url = `${await proxyIn(mesh, caller)}/erp/`;
		assert.equal(await text((await once(get(url, { headers }), 'response'))[0]), expected, caller);
	}
});

test('a proxy skips instances whose proxy or app is down, and repeats nothing that arrived', async () => {
	await using mesh = await TestMesh.open();
	let calls = 0;
	const port = await processIn(mesh, async (request, response) => {
		calls++;
		const body = await text(request);
		// An app cannot pass for a proxy that has sent nothing.
		if (body === 'lie') response.writeHead(503, { 'flotilla-unreachable': 'true' });
		response.end(body);
	});
	await proxyIn(mesh, 'erp', port);
	await proxyIn(mesh, 'erp', 1);
	for (const httpsPort of [1, 2, 3, 4]) {
		await (await mesh.member('erp')).register({ serves: ['erp'], host: '127.0.0.1', httpsPort });
	}
	const url = `${await proxyIn(mesh, 'gateway')}/erp/`;
	const post = async (body: string): Promise<string> => {
		const response = await fetch(url, { method: 'POST', body });
		return `${response.status} ${await response.text()}`;
	};
	const responses = await Promise.all(Array.from({ length: 20 }, () => post('order')));
	assert.deepEqual(new Set(responses), new Set(['200 order']));
	assert.deepEqual([await post('lie'), calls], ['503 lie', 21]);
});

test('a proxy rejects requests that two servers may read differently, and reuses no connection to its app', async () => {
	await using mesh = await TestMesh.open();
	const seen: string[] = [];
	const sockets = new Set<unknown>();
	const port = await processIn(mesh, async (request, response) => {
		sockets.add(request.socket);
		seen.push(`${request.method} ${await text(request)}`);
		response.end();
	});
	await proxyIn(mesh, 'erp', port);
	const local = new URL(await proxyIn(mesh, 'gateway'));
	const hidden = 'GET /admin HTTP/1.1\r\nHost: a\r\n\r\n';
	const chunked = `Transfer-Encoding: chunked\r\n\r\n${hidden.length.toString(16)}\r\n${hidden}\r\n0\r\n\r\n`;
	for (const [start, rest, status] of [
		['GET /erp/a', chunked, 400],
		['GET /erp/a/../admin', '\r\n', 400],
		['GET /erp/a', 'Authorization: a\r\nAuthorization: b\r\n\r\n', 400],
		['DELETE /erp/a', chunked, 200],
		['GET /erp/a', '\r\n', 200],
		['GET /erp/a', '\r\n', 200],
	] as const) {
		const socket = connect(Number(local.port), local.hostname);
		socket.write(`${start} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n${rest}`);
		assert.match(await text(socket), new RegExp(`^HTTP/1.1 ${status}`), start);
	}
	assert.deepEqual([seen, sockets.size], [[`DELETE ${hidden}`, 'GET ', 'GET '], 3]);
});

test('a streamed body reaches an app whole, or fails without effect if the app is down', async () => {
	await using mesh = await TestMesh.open();
	const script = createServer(async (request, response) => {
		response.end(String((await text(request)).length));
	});
	await once(script.listen(loopback), 'listening');
	await proxyIn(mesh, 'erp', (script.address() as AddressInfo).port);
	const url = `${await proxyIn(mesh, 'gateway')}/erp/`;
	const post = async () => (await fetch(url, { method: 'POST', body: 'x'.repeat(8e6) })).text();
	assert.equal(await post(), '8000000');
	await script[Symbol.asyncDispose]();
	assert.partialDeepStrictEqual(JSON.parse(await post()), { status: 503, effect: 'none' });
});

test('one address cannot take all connections of a proxy', async () => {
	await using mesh = await TestMesh.open();
	const places = { to: { ...loopback, port: 1 }, listen: loopback, localPort: 0 };
	const { localUrl } = mesh.use(
		await meshProxy('erp', { ...(await mesh.joining('erp')), ...places }),
	);
	const port = (await mesh.member('orders')).plane.snapshot.instances[0]?.httpsPort ?? 0;
	const open = () =>
		mesh.adopt(connect(port, loopback.host).resume(), (socket) => void socket.destroy());
	const first = Array.from({ length: meshLimits.proxyConnections / 4 }, open);
	await Promise.all(first.map((socket) => once(socket, 'connect')));
	await once(open(), 'close');
	assert.ok(first.every(({ closed }) => !closed));
	for (const socket of first) socket.destroy();
	// The proxy calls itself, and so gets as far as the missing app.
	await until(async () => /ECONNREFUSED/.test(await (await fetch(`${localUrl}/erp/`)).text()));
});
