import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import type { Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { proxy } from '@flotilla/gateway';
import { Upstream } from '../../../packages/gateway/src/proxy/testing-upstream.ts';
import { openTestGateway } from '../../../packages/gateway/src/testing-gateway.ts';

const gatewayBefore = ({ origin }: Upstream) =>
	openTestGateway({
		routes: [proxy('/erp/*', { to: origin, auth: 'public', bodyBytes: 50_000_000 })],
	});

// https://github.com/envoyproxy/envoy/issues/6190: a service closed an idle connection just as a request came, which got 503.
for (const ending of ['end', 'resetAndDestroy'] as const) {
	test(`a read succeeds although the only target closes its idle connection: ${ending}`, async () => {
		const used = new Set<Socket>();
		await using erp = await Upstream.open(({ socket }, response) => {
			if (used.has(socket)) socket[ending]();
			else response.end('fine');
			used.add(socket);
		});
		await using gateway = await gatewayBefore(erp);
		while (erp.requests.length === used.size) {
			assert.equal(await (await gateway.fetch('/erp/a')).text(), 'fine');
		}
	});
}

// https://github.com/fastify/fastify-reply-from/issues/287: a proxy changed the bytes of a file name in a header.
test('headers arrive byte for byte, however the body is framed, in both versions of HTTP', async () => {
	const names = ['attachment; filename="år.pdf"', Buffer.from('中文.pdf').toString('latin1')];
	const large = 'x'.repeat(100_000);
	const responses = names.flatMap((name) => {
		const own = `Content-Disposition: ${name}\r\nX-Name: ${name}\r\n`;
		return [
			`Content-Length: 2\r\n${own}\r\nok`,
			`${own}Content-Length: 2\r\n\r\nok`,
			`Content-Length: ${large.length}\r\n${own}\r\n${large}`,
			`${own}Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n\r\n`,
			`${own}ETag: "a"\r\nETag: "a"\r\nContent-Length: 0\r\n\r\n`,
		].map((rest) => ({ name, bytes: `HTTP/1.1 200 OK\r\nConnection: close\r\n${rest}` }));
	});
	await using erp = await Upstream.open(({ socket, url = '' }) => {
		socket.end(responses[Number(url.slice('/erp/'.length))]?.bytes ?? '', 'latin1');
	});
	await using gateway = await gatewayBefore(erp);
	const session = connect(gateway.gateway.url);
	const got = [];
	for (const index of responses.keys()) {
		const first = await gateway.fetch(`/erp/${index}`);
		await first.arrayBuffer();
		const stream = session.request({ ':path': `/erp/${index}` });
		const [second] = await once(stream, 'response');
		await text(stream);
		got.push(['content-disposition', 'x-name'].flatMap((n) => [first.headers.get(n), second[n]]));
	}
	session.close();
	assert.deepEqual(
		got,
		responses.map(({ name }) => [name, name, name, name]),
	);
});

// https://github.com/envoyproxy/envoy/issues/2929: a service rejected an upload with 413 before its end, and the client got 503.
test('a rejection reaches the client while it still uploads', async () => {
	await using erp = await Upstream.open((_request, response) => {
		response.writeHead(413, { connection: 'close', 'content-length': 16 }).end('{"code":"large"}');
	});
	await using gateway = await gatewayBefore(erp);
	using client = await gateway.connect();
	client.write('POST /erp/a HTTP/1.1\r\nHost: a\r\nContent-Length: 28576635\r\n\r\nthe first part');
	const { status, problem } = await client.response();
	assert.deepEqual([status, problem.code], [413, 'large']);
});

// https://github.com/nestjs/nest/issues/6643: a process did not exit while a client read server-sent events.
test('a gateway closes while streams are open, and their clients learn that they may retry', async () => {
	await using gateway = await openTestGateway({ graphql: true });
	const streams = await Promise.all([
		gateway.fetch('/v1/count?to=1&thenFail=false'),
		gateway.fetch('/graphql', {
			method: 'POST',
			headers: { 'content-type': 'application/json', accept: 'text/event-stream' },
			body: JSON.stringify({
				query: 'subscription { probeCount(to: 1, thenFail: false) { number } }',
			}),
		}),
	]);
	await gateway.gateway.close();
	for (const stream of streams)
		assert.match(await stream.text(), /"number":1.*FLOTILLA_UNAVAILABLE/s);
});

// https://github.com/hasura/graphql-engine/issues/3097: a cached query had lost the variables of its directives.
test('a compiled GraphQL document follows the conditions of each request, and their defaults', async () => {
	await using gateway = await openTestGateway({ graphql: true });
	const query = `query ($a: Boolean = true, $b: Boolean = true) {
		a: __typename @include(if: $a) ... @skip(if: $b) { b: __typename } }`;
	const fields = [];
	for (const variables of [{}, { a: false }, { b: false }, { a: false, b: false }, {}]) {
		const response = await gateway.fetch('/graphql', {
			method: 'POST',
			headers: { 'content-type': 'application/json' },
			body: JSON.stringify({ query, variables }),
		});
		fields.push(Object.keys(JSON.parse(await response.text()).data).join(''));
	}
	assert.deepEqual(fields, ['a', '', 'ab', 'b', 'a']);
});
