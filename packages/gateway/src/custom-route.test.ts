import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { test } from 'node:test';
import { contract, isFlotillaError } from 'flotilla';
import { route } from './custom-route.ts';
import { openTestGateway } from './testing-gateway.ts';

const user = { authorization: 'Bearer user-token-ada' };

test('a route of your own gets a request, and its response reaches the client', async () => {
	await using gateway = await openTestGateway({
		routes: [
			route('POST /forms/{name}', { auth: 'public' }, async ({ request, fields }) => {
				const form = await request.formData();
				const file = form.get('file') as File;
				const headers = new Headers({ 'content-type': 'text/csv' });
				headers.append('set-cookie', `seen=${request.headers.get('cookie')}`);
				headers.append('set-cookie', 'b=2');
				const path = new URL(request.url).pathname;
				const text = [path, fields.name, file.name, await file.text()].join();
				return new Response(text, { status: 201, headers });
			}),
			route('GET /files/*', { auth: 'public' }, ({ fields }) => new Response(fields['*'])),
		],
	});
	const body = new FormData();
	body.set('file', new File(['content'], 'a.txt'));
	const response = await gateway.fetch('/forms/a%20b', {
		method: 'POST',
		body,
		headers: { cookie: '1' },
	});
	assert.equal(response.status, 201);
	assert.equal(await response.text(), '/forms/a%20b,a b,a.txt,content');
	assert.equal(response.headers.get('content-type'), 'text/csv');
	assert.equal(response.headers.get('x-content-type-options'), 'nosniff');
	assert.deepEqual(response.headers.getSetCookie(), ['seen=1', 'b=2']);
	assert.equal(await (await gateway.fetch('/files/a/b%20c')).text(), 'a/b c');
	assert.equal(await (await gateway.fetch('/files/a', { method: 'HEAD' })).text(), '');
	assert.equal(
		(await gateway.fetch('/files/a', { method: 'PUT' })).headers.get('allow'),
		'GET, HEAD, OPTIONS',
	);
	assert.equal((await gateway.fetch('/files/..%2f..%2fetc%2fpasswd')).status, 400);
	assert.ok(gateway.logs.some(({ fields }) => fields?.http_route === '/forms/{name}'));
});

test('it calls operations in the name of its caller, and a guest stays one', async () => {
	const Member = contract('probe', {
		version: 1,
		queries: { member: { http: 'GET /member', auth: 'user' } },
	});
	await using gateway = await openTestGateway({
		routes: [
			route('GET /as', { auth: 'public' }, async ({ client, principal }) => {
				await client(Member).member();
				return new Response(principal?.subject);
			}),
		],
	});
	const response = await gateway.fetch('/as', { headers: user });
	assert.equal(await response.text(), 'ada');
	assert.equal(response.headers.get('cache-control'), 'no-store');
	assert.equal((await gateway.fetch('/as')).status, 401);
	assert.deepEqual(gateway.handlers.ran, ['member']);
	const [outer, inner] = ['GET /as', 'probe@1/member'].map((name) =>
		gateway.fleet.telemetry.spans.list().find((span) => span.name.includes(name)),
	);
	assert.ok(outer);
	assert.equal(inner?.trace.traceId, outer.trace.traceId);
});

test('scopes, rates and the size of bodies count before it runs, also beyond the limit of the gateway', async () => {
	let ran = 0;
	const count = async ({ request }: { request: Request }): Promise<Response> => {
		ran++;
		return new Response(String((await request.bytes()).length));
	};
	await using gateway = await openTestGateway({
		limits: { bodyBytes: 2_000 },
		rates: [{ by: 'address', requests: 2, perSeconds: 60, operations: ['POST /few'] }],
		routes: [
			route('POST /few', { auth: 'user' }, count),
			route('POST /small', { auth: 'public' }, count),
			route('POST /large', { auth: 'public', bodyBytes: 1_000_000 }, count),
		],
	});
	const send = (path: string, headers = {}) =>
		gateway.fetch(path, { method: 'POST', body: 'x'.repeat(500_000), headers });
	assert.equal((await send('/few')).status, 401);
	assert.equal((await send('/few', { authorization: 'Bearer guest-token-bob' })).status, 403);
	assert.equal((await send('/few', user)).status, 429);
	assert.equal((await send('/small')).status, 413);
	assert.equal(ran, 0);
	assert.equal(await (await send('/large')).text(), '500000');
	using connection = await gateway.connect();
	connection.write(
		'POST /large HTTP/1.1\r\nHost: a\r\nContent-Length: 5000\r\nExpect: 100-continue\r\n\r\n',
	);
	assert.match(await connection.until('\r\n\r\n'), /^HTTP\/1.1 100 /);
});

test('a failure becomes a problem document, or breaks a response that has begun', async () => {
	const gone = Promise.withResolvers<void>();
	const endless = new ReadableStream({
		start: (controller) => controller.enqueue(Buffer.from('first')),
		cancel: () => gone.resolve(),
	});
	await using gateway = await openTestGateway({
		routes: [
			route('GET /bug', { auth: 'public' }, () => {
				throw new Error('password=hunter2');
			}),
			route('GET /late', { auth: 'public' }, () => {
				const failing = new ReadableStream({
					start: (controller) => controller.enqueue(Buffer.from('first')),
					pull: (controller) => controller.error(new Error('broken')),
				});
				return new Response(failing);
			}),
			route('GET /endless', { auth: 'public' }, () => new Response(endless)),
		],
	});
	const response = await gateway.fetch('/bug');
	assert.equal(response.status, 500);
	assert.doesNotMatch(await response.text(), /hunter2/);
	await assert.rejects(async () => (await gateway.fetch('/late')).text());
	const leaving = new AbortController();
	await gateway.fetch('/endless', { signal: leaving.signal });
	leaving.abort();
	await gone.promise;
});

test('an invalid route is rejected', () => {
	for (const [address, options] of [
		['/a', { auth: 'public' }],
		['GET a', { auth: 'public' }],
		['TRACE /a', { auth: 'public' }],
		['GET /a', { auth: '' }],
		['GET /a', { auth: 'public', bodyBytes: 1e9 }],
	] as const) {
		assert.throws(
			() => route(address, options, () => new Response()),
			(error) => isFlotillaError(error, 'FLOTILLA_CONFIGURATION'),
		);
	}
});

test('the body of a response is cancelled when its client has left before it began', async () => {
	const leaving = new AbortController();
	const cancelled = Promise.withResolvers<void>();
	const late = route('GET /late', { auth: 'public' }, async ({ request }) => {
		leaving.abort();
		await once(request.signal, 'abort');
		return new Response(new ReadableStream({ cancel: cancelled.resolve }));
	});
	await using gateway = await openTestGateway({ routes: [late] });
	await assert.rejects(gateway.fetch('/late', { signal: leaving.signal }));
	await cancelled.promise;
});

test('a request has neither the async context of the code that started the gateway, nor that of an earlier request', async () => {
	const scopes = new AsyncLocalStorage<string>();
	const look = route('GET /scope/{name}', { auth: 'public' }, ({ fields }) => {
		const seen = scopes.getStore();
		scopes.enterWith(`${fields.name}`);
		return new Response(`${fields.name} saw ${seen};`);
	});
	await using gateway = await scopes.run('the starter', () => openTestGateway({ routes: [look] }));
	using connection = await gateway.connect();
	const request = (name: string): string => `GET /scope/${name} HTTP/1.1\r\nhost: a\r\n\r\n`;
	connection.write(request('first') + request('pipelined'));
	let text = await connection.until('pipelined saw');
	connection.write(request('later'));
	text += await connection.until('later saw');
	assert.doesNotMatch(text, /saw (?!undefined)\w/);
});

test('the response of a route cannot set the headers of a connection', async () => {
	const headers = { connection: 'x-hop', 'x-hop': '1', upgrade: 'h2c', 'x-own': '1' };
	const routes = [route('GET /hop', { auth: 'public' }, () => new Response('a', { headers }))];
	await using gateway = await openTestGateway({ routes });
	const response = await gateway.fetch('/hop');
	assert.deepEqual(
		['x-hop', 'upgrade', 'x-own'].map((name) => response.headers.get(name)),
		[null, null, '1'],
	);
});

test('a body that has no room is cancelled, although its source never waits', async () => {
	const cancelled = Promise.withResolvers<void>();
	let chunks = 0;
	const endless = () =>
		new ReadableStream({
			pull: (controller) => {
				if (++chunks < 10_000) controller.enqueue(new Uint8Array(1_000_000));
				else controller.close();
			},
			cancel: () => cancelled.resolve(),
		});
	await using gateway = await openTestGateway({
		limits: { responsesBytes: 65_536 },
		routes: [route('GET /export', { auth: 'public' }, () => new Response(endless()))],
	});
	await assert.rejects(async () => (await gateway.fetch('/export')).arrayBuffer());
	assert.ok(chunks < 100, `${chunks} chunks were read`);
	await cancelled.promise;
});
