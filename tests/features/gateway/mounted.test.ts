import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, get, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { describe, test } from 'node:test';
import { type GatewayHandler, type GatewayHandlerOptions, gatewayHandler } from '@flotilla/gateway';
import { getRequestListener } from '@hono/node-server';
import express from 'express';
import fastify from 'fastify';
import { Hono } from 'hono';
import { openTestGateway, testTokens } from '../../../packages/gateway/src/testing-gateway.ts';

type Host = (handler: GatewayHandler) => Server | Promise<Server>;

/** Each keeps one route, which echoes its body, on a path that the gateway serves with other methods. */
const hosts: Readonly<Record<string, Host>> = {
	Express: ({ listener }) =>
		createServer(
			express()
				.use((_request, response, next) => {
					response.setHeader('x-host', 'kept');
					next();
				})
				.use('/v1', listener)
				.use(express.json())
				.patch('/v1/things', ({ body }, response) => void response.json(body)),
		),
	async Fastify({ handles, listener }) {
		const app = fastify();
		app.addHook('onRequest', async (_request, reply) => void reply.header('x-host', 'kept'));
		app.addHook('onRequest', async (request, reply) => {
			if (!handles(request.raw)) return;
			for (const [name, value] of Object.entries(reply.getHeaders()))
				if (value !== undefined) reply.raw.setHeader(name, value);
			listener(request.raw, reply.hijack().raw);
		});
		await app.patch('/v1/things', async ({ body }) => body).ready();
		return app.server;
	},
	Hono(handler) {
		const app = new Hono()
			.use(async (c, next) => {
				await next();
				c.header('x-host', 'kept');
			})
			.use(async ({ req }, next) => (handler.handles(req.raw) ? handler.fetch(req.raw) : next()))
			.patch('/v1/things', async (c) => c.json(await c.req.json()));
		return createServer(getRequestListener(app.fetch));
	},
};

const json = (method: string, body: unknown): RequestInit => ({
	method,
	headers: { 'content-type': 'application/json' },
	body: JSON.stringify(body),
});

const aborted = async (signal: AbortSignal) => signal.aborted || once(signal, 'abort');

/** Without a host, requests go straight to `fetch`. */
async function open(host?: Host, options: GatewayHandlerOptions = {}) {
	const opened = new AsyncDisposableStack();
	const { fleet, handlers, logs } = opened.use(await openTestGateway({ docs: false }));
	const handler = opened.use(
		await gatewayHandler(fleet, { auth: testTokens, docs: false, ...options }),
	);
	const server = await host?.(handler);
	opened.defer(() => server?.close().closeAllConnections());
	if (server) await once(server.listen(0, '127.0.0.1'), 'listening');
	const base = `http://127.0.0.1:${(server?.address() as AddressInfo | undefined)?.port ?? 80}/v1`;
	const send = (path: string, init?: RequestInit) =>
		server ? fetch(base + path, init) : handler.fetch(new Request(base + path, init));
	return {
		fleet,
		handler,
		handlers,
		logs,
		send,
		base,
		[Symbol.asyncDispose]: () => opened.disposeAsync(),
	};
}

for (const [name, host] of [['no server', undefined] as const, ...Object.entries(hosts)]) {
	describe(`a gateway within ${name}`, { concurrency: true }, () => {
		test('it serves its routes by its rules, and leaves the others', async () => {
			await using subject = await open(host);
			const { send } = subject;
			const made = await send('/things', json('POST', { name: 'ä' }));
			assert.deepEqual([made.status, await made.json()], [201, { input: { name: 'ä' } }]);
			assert.equal(made.headers.get('x-host'), host ? 'kept' : null);
			for (const [status, path, init] of [
				[204, '/ping', { method: 'POST' }],
				[200, '/probe/a', { method: 'HEAD' }],
				[200, '/member', { headers: { authorization: 'Bearer user-token-ada' } }],
				[401, '/member', {}],
				[422, '/things', json('POST', { other: 1 })],
				[413, '/ping', json('POST', 'x'.repeat(300_000))],
			] as const)
				assert.equal((await send(path, init)).status, status, path);
			const kept = await send('/things', json('PATCH', { old: true }));
			assert.partialDeepStrictEqual(await kept.json(), host ? { old: true } : { status: 405 });
		});

		test('a client that leaves cancels its call, or its stream', async () => {
			await using subject = await open(host);
			const leaving = new AbortController();
			const response = subject.send('/held/a', { signal: leaving.signal });
			const signal = await subject.handlers.begun('a');
			leaving.abort();
			if (host) await assert.rejects(response, { name: 'AbortError' });
			else assert.equal((await response).status, 499);
			await aborted(signal);
			const reader = (await subject.send('/count?to=1&thenFail=false')).body?.getReader();
			assert.match(Buffer.from((await reader?.read())?.value).toString(), /"number":1/);
			const ofStream = await subject.handlers.begun('count');
			await reader?.cancel();
			await aborted(ofStream);
			for (const held of ['a', 'count']) subject.handlers.release(held);
		});

		test('a stream that nobody reads stops, and is cut off', async () => {
			await using subject = await open(host, { limits: { stallTimeoutMs: 200 } });
			const response = await subject.send('/count?to=100000');
			const hasEnded = () => subject.logs.some(({ fields }) => fields.http_route === '/v1/count');
			while (!hasEnded()) await (await subject.send('/probe/a')).text();
			assert.ok(!subject.handlers.ran.includes('count 5000'));
			await response.body?.cancel().catch(() => {});
		});

		test('closing ends streams, completes calls, and rejects new ones', async () => {
			await using subject = await open(host);
			const held = subject.send('/held/a');
			const stream = await subject.send('/count?to=1&thenFail=false');
			await Promise.all(['a', 'count'].map((one) => subject.handlers.begun(one)));
			const closed = subject.handler.close();
			assert.match(await stream.text(), /"number":1/);
			assert.partialDeepStrictEqual(
				await (await subject.send('/ping', { method: 'POST' })).json(),
				{ status: 503, effect: 'none' },
			);
			for (const one of ['a', 'count']) subject.handlers.release(one);
			await closed;
			assert.deepEqual(await (await held).json(), { name: 'a' });
			assert.equal((await subject.send('/probe/a')).status, 503);
		});
	});
}

test('closing cuts off a call that takes too long', async () => {
	await using subject = await open(undefined, { limits: { drainMs: 100 } });
	const rejected = assert.rejects(subject.send('/held/a'));
	await subject.handlers.begun('a');
	await subject.handler.close();
	await rejected;
	subject.handlers.release('a');
});

test('a body that the host has read is an error in the log, and calls nothing', async () => {
	await using subject = await open(({ listener }) =>
		createServer(express().use(express.json(), listener)),
	);
	assert.equal((await subject.send('/things', json('POST', { name: 'a' }))).status, 500);
	await subject.handler.close();
	assert.match(JSON.stringify(subject.logs), /Mount the gateway before body parsers/);
	assert.deepEqual(subject.handlers.ran, []);
});

test('rates count the address that the host names', async () => {
	await using subject = await open(undefined, {
		rates: [{ by: 'address', requests: 1, perSeconds: 60 }],
	});
	const statusOf = async (clientAddress: string) =>
		(await subject.handler.fetch(new Request('http://a/v1/probe/a'), { clientAddress })).status;
	assert.deepEqual(
		[await statusOf('10.0.0.1'), await statusOf('10.0.0.1'), await statusOf('10.0.0.2')],
		[200, 429, 200],
	);
});

test('an option that needs a port is rejected', async () => {
	await using subject = await open();
	await assert.rejects(
		gatewayHandler(subject.fleet, { port: 80 } as never),
		/port needs gateway\(\)/,
	);
});

test('no spelling of a path passes a guard of the host, whose Vary stays', async () => {
	await using subject = await open(
		({ listener }) =>
			createServer(
				express()
					.use((_, response, next) => {
						response.vary('X-Host');
						next();
					})
					.use('/v1/probe', (_, response) => void response.sendStatus(403))
					.use('/v1', listener)
					.use(listener),
			),
		{ cors: { origins: [] } },
	);
	for (const path of ['/v1/probe/a', '/v1/%70robe/a', '*v1/probe/a', '/v1/v1/probe/a']) {
		const [response] = await once(get(subject.base, { path }), 'response');
		assert.ok(response.resume().statusCode >= 400, path);
	}
	const { status, headers } = await subject.send('/things/%37', json('PUT', { name: 'a' }));
	assert.deepEqual([status, headers.get('vary')], [200, 'X-Host, origin']);
});

test('a body that fails or never begins ends its request', async () => {
	await using subject = await open();
	const init = { ...json('POST', {}), duplex: 'half' } as const;
	const failing = new ReadableStream({
		pull: (controller) => controller.error(new Error('broken')),
	});
	await assert.rejects(subject.send('/things', { ...init, body: failing }));
	assert.equal(
		(await subject.send('/things', { ...init, headers: {}, body: new ReadableStream() })).status,
		415,
	);
});

test('a route is served at the path where the listener is mounted', async () => {
	await using subject = await open(({ listener }) =>
		createServer(express().use('/v1/things', listener)),
	);
	assert.equal((await subject.send('/things', json('POST', { name: 'a' }))).status, 201);
});

test('a second slash that Express 4 has dropped still counts', async () => {
	await using subject = await open(({ listener }) =>
		createServer((request, response) => {
			const { url = '' } = request;
			// See `trim_prefix` of its router.
			const mounted = { originalUrl: url, baseUrl: '/v1', url: url.replace(/^\/v1\/?(?=\/)/, '') };
			listener(Object.assign(request, mounted), response, () => response.writeHead(418).end());
		}),
	);
	assert.equal((await subject.send('/probe/a')).status, 200);
	assert.equal((await subject.send('//probe/a')).status, 418);
});

test('headers pass middleware that reads a list as pairs, like morgan before 1.10.1', async () => {
	await using subject = await open(({ listener }) =>
		createServer((request, response) => {
			const original = response.writeHead.bind(response);
			const writeHead = (status: number, pairs: readonly [string, string][]) => {
				for (const [name, value] of pairs) response.setHeader(name, value);
				return original(status);
			};
			listener(request, Object.assign(response, { writeHead }));
		}),
	);
	const { status, headers } = await subject.send('/probe/a');
	assert.deepEqual([status, headers.get('x-content-type-options')], [200, 'nosniff']);
});
