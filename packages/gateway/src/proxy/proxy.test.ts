import assert from 'node:assert/strict';
import { connect } from 'node:http2';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { isFlotillaError } from 'flotilla';
import { proxy } from '../proxy-route.ts';
import { openTestGateway } from '../testing-gateway.ts';
import { Upstream } from './testing-upstream.ts';

const user = { authorization: 'Bearer user-token-ada' };

test('a request passes to the service and its response back, without what belongs to a connection', async () => {
	await using erp = await Upstream.open(async (request, response) => {
		const body = await text(request);
		response.writeHead(201, [
			'Set-Cookie',
			'a=1',
			'Set-Cookie',
			'b=2',
			'Content-Type',
			'text/plain',
			'Connection',
			'keep-alive, x-hop',
			'X-Hop',
			'1',
			'Access-Control-Allow-Origin',
			'*',
		]);
		response.end(`${request.method} ${request.url} ${body}`);
	});
	const route = proxy('/erp/*', {
		to: erp.origin,
		auth: 'user',
		headers: { add: { 'X-Key': 'ours' }, drop: ['Cookie'] },
	});
	await using gateway = await openTestGateway({ routes: [route] });
	const response = await gateway.fetch('/erp/orders?a=%2F..&b=1', {
		method: 'POST',
		body: 'three',
		headers: {
			...user,
			cookie: 'session=1',
			forwarded: 'for=evil',
			'x-forwarded-user': 'root',
			X_Forwarded_User: 'root',
			'x-forwarded-for': '1.2.3.4',
			'remote-user': 'root',
			'x-key': 'theirs',
			'x-own': 'kept',
		},
	});
	assert.equal(response.status, 201);
	assert.equal(await response.text(), 'POST /erp/orders?a=%2F..&b=1 three');
	assert.deepEqual(response.headers.getSetCookie(), ['a=1', 'b=2']);
	assert.equal(response.headers.get('x-hop'), null);
	assert.equal(response.headers.get('access-control-allow-origin'), null);
	const [{ headers } = assert.fail()] = erp.requests;
	assert.deepEqual(
		{ ...headers, 'x-request-id': '', traceparent: '', 'user-agent': '' },
		{
			host: erp.origin.slice('http://'.length),
			connection: 'keep-alive',
			'cdn-loop': 'flotilla',
			'content-length': '5',
			'content-type': 'text/plain;charset=UTF-8',
			accept: '*/*',
			'accept-language': '*',
			'accept-encoding': 'gzip, deflate',
			'sec-fetch-mode': 'cors',
			'user-agent': '',
			'x-own': 'kept',
			'x-key': 'ours',
			'x-forwarded-for': '127.0.0.1',
			'x-forwarded-host': gateway.gateway.url.slice('http://'.length),
			'x-forwarded-proto': 'http',
			'x-forwarded-user': 'ada',
			'x-forwarded-issuer': 'test',
			'x-forwarded-scopes': 'user',
			'x-request-id': '',
			traceparent: '',
		},
	);
	assert.equal(headers['x-request-id'], response.headers.get('x-request-id'));
	const line = gateway.logs.find(({ fields }) => fields?.http_route === '/erp/*');
	assert.equal(line?.fields?.http_response_status_code, 201);
});

test('credentials, scopes and rates count for a proxy route as for operations', async () => {
	await using erp = await Upstream.open((_request, response) => response.end());
	await using gateway = await openTestGateway({
		routes: [proxy('/erp/*', { to: erp.origin, auth: 'user' })],
		rates: [{ by: 'principal', requests: 2, perSeconds: 60, operations: ['/erp/*'] }],
	});
	const get = (headers: Record<string, string>) => gateway.fetch('/erp/a', { headers });
	assert.equal((await get({})).status, 401);
	const rejected = await get({ authorization: 'Bearer guest-token-bob' });
	assert.equal(rejected.status, 403);
	assert.match(rejected.headers.get('www-authenticate') ?? '', /scope="user"/);
	assert.equal((await get(user)).status, 200);
	const last = await get(user);
	assert.match(last.headers.get('ratelimit') ?? '', /^"principal";a=0;/);
	assert.equal((await get(user)).status, 429);
	assert.equal(erp.requests.length, 2);
});

test('a path that two servers may read differently gets 400 and reaches nobody', async () => {
	await using erp = await Upstream.open((_request, response) => response.end());
	await using gateway = await openTestGateway({
		routes: [proxy('/erp/*', { to: erp.origin, auth: 'public' })],
	});
	for (const path of [
		'/erp/../admin',
		'/erp/..',
		'/erp/./a',
		'/erp/%2e%2E/admin',
		'/erp/.%2e/admin',
		'/erp/..;/admin',
		'/erp/..;a=1/admin',
		'/erp/a%2fb',
		'/erp/a%5C..%5Cb',
		'/erp/a\\b',
		'/erp//evil.example/',
		`http://a/erp/../admin`,
	]) {
		using connection = await gateway.connect();
		connection.write(`GET ${path} HTTP/1.1\r\nHost: a\r\n\r\n`);
		assert.equal((await connection.response()).status, 400, path);
	}
	assert.equal(erp.requests.length, 0);
	assert.equal((await gateway.fetch('/erp/a..b/...?c=../d')).status, 200);
});

test('strip takes the part before * off the path, and puts it back into redirects', async () => {
	await using erp = await Upstream.open((request, response) => {
		const location = request.url === '/own' ? `http://${request.headers.host}/login?a` : '/login';
		response.writeHead(302, {
			location: request.url === '/far' ? 'https://a.example/x' : location,
		});
		response.end();
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/erp/*', { to: erp.origin, auth: 'public', strip: true })],
	});
	const locationOf = async (path: string): Promise<string | null> => {
		const { status, headers } = await gateway.fetch(path, { redirect: 'manual' });
		assert.equal(status, 302);
		return headers.get('location');
	};
	assert.equal(await locationOf('/%65rp/own'), '/erp/login?a');
	assert.equal(await locationOf('/erp/'), '/erp/login');
	assert.equal(await locationOf('/erp/far'), 'https://a.example/x');
	assert.deepEqual(
		erp.requests.map(({ url }) => url),
		['/own', '/', '/far'],
	);
});

test('a service without a connection gives 502 and no effect, one that breaks off an unknown one', async () => {
	await using gone = await Upstream.open(() => {});
	await gone[Symbol.asyncDispose]();
	await using breaking = await Upstream.open((request) => request.socket.destroy());
	await using gateway = await openTestGateway({
		routes: [
			proxy('/gone/*', { to: gone.origin, auth: 'public' }),
			proxy('/breaking/*', { to: breaking.origin, auth: 'public' }),
		],
	});
	for (const [path, effect] of [
		['/gone/a', 'none'],
		['/breaking/a', 'unknown'],
	] as const) {
		const response = await gateway.fetch(path, { method: 'POST', body: 'a' });
		assert.equal(response.status, 502);
		const problem = (await response.json()) as { code: string; effect: string; detail: string };
		assert.equal(problem.code, 'FLOTILLA_UPSTREAM_FAILED');
		assert.equal(problem.effect, effect);
		assert.doesNotMatch(problem.detail, /127\.0\.0\.1/);
	}
	assert.ok(gateway.logs.some(({ fields }) => String(fields?.error).includes(gone.origin)));
});

test('a response that is no valid HTTP gives 502', async () => {
	const responses = [
		'nonsense\r\n\r\n',
		'HTTP/1.1 200 OK\r\nX-A: a\x7fb\r\nContent-Length: 0\r\n\r\n',
	];
	await using odd = await Upstream.open((request) => {
		request.socket.end(responses[Number(request.url?.slice('/odd/'.length))] ?? '');
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/odd/*', { to: odd.origin, auth: 'public' })],
	});
	for (const index of responses.keys()) {
		const response = await gateway.fetch(`/odd/${index}`);
		assert.equal(response.status, 502);
		assert.equal(response.headers.get('content-type'), 'application/problem+json');
	}
});

test('only a read is tried again, once, and at another target if there is one', async () => {
	await using breaking = await Upstream.open((request) => request.socket.destroy());
	await using working = await Upstream.open((_request, response) => response.end('fine'));
	const to = { [breaking.origin]: 999, [working.origin]: 1 };
	await using gateway = await openTestGateway({
		routes: [
			proxy('/both/*', { to, auth: 'public' }),
			proxy('/one/*', { to: breaking.origin, auth: 'public' }),
		],
	});
	assert.equal(await (await gateway.fetch('/both/a')).text(), 'fine');
	assert.equal((await gateway.fetch('/both/a', { method: 'DELETE' })).status, 502);
	assert.equal(breaking.requests.length, 2);
	assert.equal((await gateway.fetch('/one/a')).status, 502);
	assert.equal(breaking.requests.length, 4);
});

test('a service that is too slow to respond gives 504', async () => {
	await using slow = await Upstream.open(() => {});
	await using gateway = await openTestGateway({
		routes: [proxy('/slow/*', { to: slow.origin, auth: 'public', timeoutMs: 50 })],
	});
	const response = await gateway.fetch('/slow/a');
	assert.equal(response.status, 504);
	assert.equal(((await response.json()) as { code: string }).code, 'FLOTILLA_DEADLINE_EXCEEDED');
});

test('bodies stream both ways, and both ends notice when the other leaves', async () => {
	const closed = Promise.withResolvers<void>();
	await using echo = await Upstream.open((request, response) => {
		if (request.url === '/echo/endless') {
			response.write('first');
			response.on('close', closed.resolve);
		} else if (request.url === '/echo/broken') {
			response.write('first', () => request.socket.destroy());
		} else request.pipe(response);
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/echo/*', { to: echo.origin, auth: 'public' })],
	});
	const { readable, writable } = new TransformStream<Uint8Array, Uint8Array>();
	const writer = writable.getWriter();
	const pending = gateway.fetch('/echo/a', {
		method: 'POST',
		body: readable,
		duplex: 'half',
	} as never);
	void writer.write(Buffer.from('one'));
	const response = await pending;
	const reader = (response.body ?? assert.fail()).getReader();
	assert.equal(Buffer.from((await reader.read()).value ?? []).toString(), 'one');
	void writer.write(Buffer.from('two'));
	assert.equal(Buffer.from((await reader.read()).value ?? []).toString(), 'two');
	await writer.close();
	assert.equal((await reader.read()).done, true);

	const leaving = new AbortController();
	await gateway.fetch('/echo/endless', { signal: leaving.signal });
	leaving.abort();
	await closed.promise;
	await assert.rejects(async () => (await gateway.fetch('/echo/broken')).text());
});

test('all bytes arrive as they were, with and without a length', async () => {
	const bytes = Buffer.from(Array.from({ length: 1_024 }, (_, index) => index % 256));
	await using binary = await Upstream.open((request, response) => {
		if (request.url === '/b/length') response.setHeader('content-length', bytes.length);
		else response.write(bytes.subarray(0, 100));
		response.end(request.url === '/b/length' ? bytes : bytes.subarray(100));
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/b/*', { to: binary.origin, auth: 'public' })],
	});
	for (const path of ['/b/length', '/b/parts']) {
		assert.deepEqual(Buffer.from(await (await gateway.fetch(path)).arrayBuffer()), bytes);
	}
});

test('clients of HTTP/2 reach a service of HTTP/1.1', async () => {
	await using echo = await Upstream.open((request, response) => request.pipe(response));
	await using gateway = await openTestGateway({
		routes: [proxy('/echo/*', { to: echo.origin, auth: 'public' })],
	});
	const session = connect(gateway.gateway.url);
	const stream = session.request({ ':method': 'POST', ':path': '/echo/a', te: 'trailers' });
	stream.end('over two');
	assert.equal(await text(stream), 'over two');
	session.close();
	const [{ headers } = assert.fail()] = echo.requests;
	assert.equal(headers['x-forwarded-host'], gateway.gateway.url.slice('http://'.length));
	assert.equal(headers.te, undefined);
});

test('a closing gateway waits for the response of a service', async () => {
	const held = Promise.withResolvers<() => void>();
	await using slow = await Upstream.open((_request, response) => {
		held.resolve(() => response.end('complete'));
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/slow/*', { to: slow.origin, auth: 'public' })],
	});
	const pending = gateway.fetch('/slow/a');
	const finish = await held.promise;
	const closed = gateway.gateway.close();
	finish();
	assert.equal(await (await pending).text(), 'complete');
	await closed;
});

test('a body beyond the limit gets 413, whether it says its size or not', async () => {
	await using sink = await Upstream.open(async (request, response) => {
		const size = (await text(request).catch(() => '')).length;
		response.end(String(size));
	});
	await using gateway = await openTestGateway({
		limits: { bodyBytes: 100_000 },
		routes: [
			proxy('/small/*', { to: sink.origin, auth: 'public' }),
			proxy('/large/*', { to: sink.origin, auth: 'public', bodyBytes: 10_000_000 }),
		],
	});
	const big = 'x'.repeat(3_000_000);
	const send = (path: string, body: unknown) =>
		gateway.fetch(path, { method: 'POST', body, duplex: 'half' } as never);
	assert.equal((await send('/small/a', big)).status, 413);
	const streamed = await send('/small/a', new Blob([big]).stream());
	assert.equal(streamed.status, 413);
	assert.equal(((await streamed.json()) as { effect: string }).effect, 'unknown');
	assert.equal(await (await send('/large/a', big)).text(), '3000000');
});

test('a mirror gets copies, and callers do not notice how it fares', async () => {
	await using main = await Upstream.open((request, response) => request.pipe(response));
	const copies: string[] = [];
	const copied = Promise.withResolvers<void>();
	await using mirror = await Upstream.open(async (request, response) => {
		copies.push(`${request.method} ${request.url} ${await text(request)}`);
		if (copies.length === 2) copied.resolve();
		response.writeHead(500).end();
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/m/*', { to: main.origin, mirror: mirror.origin, auth: 'public' })],
	});
	assert.equal(await (await gateway.fetch('/m/a', { method: 'POST', body: 'one' })).text(), 'one');
	assert.equal((await gateway.fetch('/m/b')).status, 200);
	await copied.promise;
	assert.deepEqual(copies.toSorted(), ['GET /m/b ', 'POST /m/a one']);
	await mirror[Symbol.asyncDispose]();
	assert.equal((await gateway.fetch('/m/c')).status, 200);
});

test('at most 100 copies are in flight', async () => {
	await using main = await Upstream.open((_request, response) => response.end());
	const full = Promise.withResolvers<void>();
	await using mirror = await Upstream.open(() => {
		if (mirror.requests.length === 100) full.resolve();
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/m/*', { to: main.origin, mirror: mirror.origin, auth: 'public' })],
	});
	for (let number = 0; number < 103; number++) await (await gateway.fetch('/m/a')).text();
	await full.promise;
	assert.equal(main.requests.length, 103);
	assert.match(
		gateway.fleet.telemetry.metrics.prometheusText(),
		/^http_mirrored_requests_total\{http_route="\/m\/\*",outcome="dropped"\} 3$/m,
	);
});

test('other routes and operations come before a proxy for everything', async () => {
	await using old = await Upstream.open((_request, response) => response.end('old'));
	await using gateway = await openTestGateway({
		routes: [proxy('/*', { to: old.origin, auth: 'public' })],
	});
	assert.equal((await gateway.fetch('/v1/probe/a')).status, 200);
	assert.deepEqual(await (await gateway.fetch('/health/live')).json(), { live: true });
	assert.equal(await (await gateway.fetch('/anything')).text(), 'old');
	const options = await gateway.fetch('/anything', { method: 'OPTIONS' });
	assert.equal(options.headers.get('allow'), 'DELETE, GET, HEAD, OPTIONS, PATCH, POST, PUT');
});

test('a route that cannot work is rejected at startup', async () => {
	const to = 'http://127.0.0.1:1';
	for (const make of [
		() => proxy('/erp', { to, auth: 'public' }),
		() => proxy('/erp/*', { to: `${to}/path`, auth: 'public' }),
		() => proxy('/erp/*', { to: { [to]: 0 }, auth: 'public' }),
		() => proxy('/erp/*', { to: { [to]: 0.5 }, auth: 'public' }),
		() => proxy('/erp/*', { to, auth: '' }),
		() => proxy('/erp/*', { to, auth: 'public', timeoutMs: 0 }),
		() => proxy('/erp/*', { to, auth: 'public', mirror: 'ftp://a' }),
		() => proxy('/erp/*', { to, auth: 'public', headers: { add: { 'a b': 'c' } } }),
	]) {
		assert.throws(make, (error) => isFlotillaError(error, 'FLOTILLA_CONFIGURATION'));
	}
	const twice = [proxy('/erp/*', { to, auth: 'public' }), proxy('/erp/*', { to, auth: 'a' })];
	await assert.rejects(openTestGateway({ routes: twice }), (error) =>
		isFlotillaError(error, 'FLOTILLA_CONFIGURATION'),
	);
});

test('forwarded, identity and hop-by-hop headers of a client never reach the service', async () => {
	await using erp = await Upstream.open((_request, response) => response.end());
	const routes = [proxy('/erp/*', { to: erp.origin, auth: 'public' })];
	await using gateway = await openTestGateway({ routes });
	const names =
		'Forwarded X-Forwarded-User x-FORWARDED-scopes X-Forwarded-Host X_Forwarded_For X-Real-IP X-Original-URL Remote-User Proxy Proxy-Authorization Keep-Alive TE Upgrade X-Hop';
	const forged = names.split(' ').map((name) => `${name}: forged\r\n`);
	using connection = await gateway.connect();
	const send = async (lines: string) => {
		connection.write(
			`GET /erp/a HTTP/1.1\r\nHost: a\r\nConnection: X-Hop, X-Forwarded-For\r\nX-Forwarded-For: 6.6.6.6, 1.2.3.4\r\nX-Forwarded-For: 10.0.0.1\r\n${lines}\r\n`,
		);
		assert.equal((await connection.response()).status, 200);
		return erp.requests.at(-1) ?? assert.fail();
	};
	const { rawHeaders, headers } = await send(forged.join(''));
	assert.doesNotMatch(rawHeaders.join(), /forged/);
	assert.equal(headers['x-forwarded-for'], '127.0.0.1');
	await gateway.gateway.reconfigure({ routes, trustedProxies: ['127.0.0.1', '10.0.0.0/8'] });
	assert.equal((await send('')).headers['x-forwarded-for'], '1.2.3.4');
});

test('a redirect to a path of the service never becomes one to another host', async () => {
	await using erp = await Upstream.open(({ headers }, response) => {
		response.writeHead(302, { location: `http://${headers.host}${headers['x-next']}` }).end();
	});
	await using gateway = await openTestGateway({
		routes: [proxy('/erp/*', { to: erp.origin, auth: 'public' })],
	});
	for (const next of ['//evil.example', '/\\evil.example']) {
		const { headers } = await gateway.fetch('/erp/a', {
			redirect: 'manual',
			headers: { 'x-next': next },
		});
		assert.equal(headers.get('location'), '/evil.example');
	}
});
