import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { test } from 'node:test';
import { proxy } from '../proxy-route.ts';
import { openTestGateway } from '../testing-gateway.ts';
import { Upstream } from './testing-upstream.ts';

const forgedNames = ['x_forwarded_user', 'x-forwarded-tenant', 'x-user-id'];

test('no header that claims an identity passes, in any protocol, nor as a trailer', async () => {
	const seen: string[] = [];
	await using erp = await Upstream.open(async (request, response) => {
		await once(request.resume(), 'end');
		seen.push([...request.rawHeaders, ...request.rawTrailers].join());
		response.end();
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/*', { to: erp.origin, auth: 'public', webSockets: true })],
	});
	const lines = forgedNames.map((name) => `${name}: forged\r\n`).join('');
	const head = `/a HTTP/1.1\r\nHost: a\r\nX-Own-1: kept\r\n${lines}`;
	for (const request of [
		`GET ${head}\r\n`,
		`GET ${head}Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Key: a\r\n\r\n`,
		`POST ${head}Transfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n${lines}\r\n`,
	]) {
		using connection = await gateway.connect();
		connection.write(request);
		assert.equal((await connection.response()).status, 200);
	}
	const forged = Object.fromEntries(forgedNames.map((name) => [name, 'forged']));
	const session = connect(gateway.gateway.url);
	const stream = session.request(
		{ ...forged, ':method': 'POST', ':path': '/a', 'x-own-1': 'kept' },
		{ waitForTrailers: true },
	);
	stream.on('wantTrailers', () => stream.sendTrailers(forged));
	await once(stream.end('a').resume(), 'end');
	session.close();
	assert.equal(seen.length, 4);
	for (const headers of seen) {
		assert.match(headers, /x-own-1,kept/);
		assert.doesNotMatch(headers, /forged/);
	}
});

test('a route can keep a header that the filter drops, but none that the gateway sets', async () => {
	await using erp = await Upstream.open((_request, response) => response.end());
	const keeping = (name: string) =>
		proxy('/*', { to: erp.origin, auth: 'public', headers: { keep: [name] } });
	await using gateway = await openTestGateway({ routes: [keeping('X-Tenant-Id')] });
	await gateway.fetch('/a', { headers: { 'x-tenant-id': 'acme', x_tenant_id: 'other' } });
	const [{ headers } = assert.fail()] = erp.requests;
	assert.deepEqual([headers['x-tenant-id'], headers.x_tenant_id], ['acme', undefined]);
	for (const name of ['X-Forwarded-Tenant', 'X_Forwarded_User', 'X.Forwarded.User']) {
		assert.throws(() => keeping(name), { code: 'FLOTILLA_CONFIGURATION' });
	}
});
