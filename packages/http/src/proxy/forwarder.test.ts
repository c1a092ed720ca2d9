import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, type RequestListener, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import type { FlotillaError } from 'flotilla';
import { nodeHost } from 'flotilla/engine';
import { Forwarder } from './forwarder.ts';

async function listen(t: TestContext, listener: RequestListener): Promise<[Server, string]> {
	const server = createServer(listener).listen(0, '127.0.0.1');
	t.after(() => server.close().closeAllConnections());
	await once(server, 'listening');
	return [server, `http://127.0.0.1:${(server.address() as AddressInfo).port}`];
}

test('requests that wait for a connection are bounded, and those that got none do not count', async (t) => {
	const [stalled, origin] = await listen(t, () => {});
	await using forwarder = new Forwarder({
		clock: nodeHost().clock,
		connections: 1,
		waiting: 2,
		reusesConnections: true,
		failoverConnectMs: 60_000,
		responseIdleMs: 60_000,
		stallMs: 60_000,
	});
	const [proxy, url] = await listen(t, (request, response) => {
		forwarder
			.forward({
				request,
				response,
				head: { method: 'GET', path: '/', headers: {}, upgrade: null },
				origins: [origin],
				timeoutMs: 60_000,
				responseHeaders: (headers) => headers,
			})
			.catch(({ code }: FlotillaError) => response.end(code));
	});
	const send = async (): Promise<string> => (await fetch(url)).text();
	const held: Promise<string>[] = [];
	for (const server of [stalled, proxy, proxy]) {
		held.push(send());
		await once(server, 'request');
	}
	assert.equal(await send(), 'FLOTILLA_OVERLOADED');
	stalled.close().closeAllConnections();
	assert.deepEqual(new Set(await Promise.all(held)), new Set(['FLOTILLA_UPSTREAM_FAILED']));
	assert.equal(await send(), 'FLOTILLA_UPSTREAM_FAILED');
});
