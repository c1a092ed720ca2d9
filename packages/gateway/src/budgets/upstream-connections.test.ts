import assert from 'node:assert/strict';
import { once } from 'node:events';
import { connect } from 'node:http2';
import { type TestContext, test } from 'node:test';
import { fixedLimits } from '../limits.ts';
import { Upstream } from '../proxy/testing-upstream.ts';
import { proxy } from '../proxy-route.ts';
import { openTestGateway } from '../testing-gateway.ts';

const from = (address: string): string => `HTTP/1.1\r\nhost: a\r\nx-forwarded-for: ${address}\r\n`;

/** Requests that keep their connection to the service. */
const lasting = {
	'long polls': (address: string) => `GET /open/poll ${from(address)}\r\n`,
	'slow downloads': (address: string) => `GET /open/download ${from(address)}\r\n`,
	'half-sent requests': (address: string) =>
		`POST /open/upload ${from(address)}content-length: 1000\r\n\r\nx`,
};

/** Two routes to one service, each with 8 connections for new requests and 8 for lasting ones. Only `wait` moves the clock. */
async function openProxy(t: TestContext) {
	const opened = new AsyncDisposableStack();
	t.after(() => opened.disposeAsync());
	const service = opened.use(
		await Upstream.open(({ url = '' }, response) => {
			if (url.endsWith('/page')) response.end('page');
			if (url.endsWith('/download')) response.write('the first part');
		}),
	);
	const options = { to: service.origin, auth: 'public', timeoutMs: 600_000 };
	const gateway = opened.use(
		await openTestGateway({
			routes: [proxy('/open/*', options), proxy('/staff/*', options)],
			trustedProxies: ['127.0.0.1'],
			limits: { upstreamConnections: 16 },
		}),
	);
	const { clock } = gateway.fleet.host;
	let nowMs = Math.ceil(clock.monotonicMs());
	t.mock.method(clock, 'monotonicMs', () => nowMs);
	return {
		service,
		gateway,
		wait: (): void => {
			nowMs += fixedLimits.proxyLastingMs;
		},
		/** Returns whether the request has reached the service. */
		hold: async (request: string): Promise<boolean> => {
			const connection = opened.use(await gateway.connect());
			connection.write(request);
			const rejected = connection.until(' 503 ').then(
				() => false,
				() => false,
			);
			return Promise.race([once(service.server, 'request').then(() => true), rejected]);
		},
		page: async (address: string, route = 'open'): Promise<number> => {
			const response = await gateway.fetch(`/${route}/page`, {
				headers: { 'x-forwarded-for': address },
			});
			await response.text();
			return response.status;
		},
	};
}

for (const [name, request] of Object.entries(lasting)) {
	test(`${name} of several attackers leave room for a newcomer`, async (t) => {
		const { hold, page } = await openProxy(t);
		const held: number[] = [];
		for (const address of ['192.0.2.1', '192.0.2.2', '192.0.2.3', '192.0.2.4']) {
			let count = 0;
			while (count < 20 && (await hold(request(address)))) count++;
			held.push(count);
		}
		assert.deepEqual(held, [4, 2, 1, 1]);
		assert.equal(await page('192.0.2.1', 'staff'), 200);
		assert.equal(await page('198.51.100.1'), 200);
	});

	test(`${name} leave the quick requests of any client alone, and stay bounded`, async (t) => {
		const { hold, page, wait, service } = await openProxy(t);
		for (let round = 0; round < 4; round++) {
			for (let index = 0; index < 8; index++)
				assert.ok(await hold(request(`192.0.${round}.${index}`)));
			wait();
			assert.equal(await page(`192.0.${round}.0`), 200);
		}
		const sockets = service.requests
			.filter(({ url }) => url !== '/open/page')
			.map((one) => one.socket);
		// The first ones keep their places among the lasting requests.
		for (const socket of sockets.slice(8)) {
			if (!socket.closed) await new Promise((resolve) => socket.once('close', resolve));
		}
		assert.ok(sockets.slice(0, 8).every(({ closed }) => !closed));
	});
}

test('requests of HTTP/2 have the same share, and those that have failed give it back', async (t) => {
	const { gateway, service, page } = await openProxy(t);
	const session = connect(gateway.gateway.url);
	t.after(() => session.destroy());
	const statuses = Array.from({ length: 5 }, async () => {
		const [headers] = await once(session.request({ ':path': '/open/poll' }).resume(), 'response');
		return headers[':status'];
	});
	assert.equal(await statuses[4], 503);
	while (service.requests.length < 4) await once(service.server, 'request');
	await service[Symbol.asyncDispose]();
	assert.deepEqual(await Promise.all(statuses), [502, 502, 502, 502, 503]);
	for (let count = 0; count < 20; count++) assert.equal(await page('127.0.0.1'), 502);
});
