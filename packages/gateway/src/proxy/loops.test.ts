import assert from 'node:assert/strict';
import { test } from 'node:test';
import { fixedLimits } from '../limits.ts';
import { listen } from '../listener.ts';
import { type ProxyOptions, proxy } from '../proxy-route.ts';
import { openTestGateway, type TestGateway } from '../testing-gateway.ts';
import { Upstream } from './testing-upstream.ts';

/** A gateway whose only route may name the gateway's own origin. */
async function gatewayWith(
	optionsOf: (own: string) => Omit<ProxyOptions, 'auth'>,
): Promise<TestGateway> {
	const listener = await listen({ port: 0 });
	const route = proxy('/*', { ...optionsOf(listener.url), auth: 'public' });
	return openTestGateway({ listener, routes: [route] });
}

/** The text of each warning about a loop. */
function loopWarnings({ logs }: TestGateway): unknown[] {
	return logs
		.filter(({ level, fields }) => level === 'warn' && fields.outcome === 'FLOTILLA_PROXY_LOOP')
		.map(({ fields }) => fields.error);
}

test('a request that goes in a loop gets 508, and the log has the cause', async () => {
	await using gateway = await gatewayWith((own) => ({ to: own }));
	const response = await gateway.fetch('/a', { method: 'POST', body: 'order' });
	assert.equal(response.status, 508);
	assert.match(await response.text(), /"FLOTILLA_PROXY_LOOP".*"effect":"unknown"/);
	assert.match(String(loopWarnings(gateway)), /: The route \/\* .* passed 5 proxy routes\. Check/);
});

test('a route cannot drop or replace the header that counts the hops', () => {
	for (const headers of [{ drop: ['CDN-Loop'] }, { add: { 'cdn-loop': 'other' } }]) {
		assert.throws(() => proxy('/*', { to: 'http://127.0.0.1:1', auth: 'public', headers }), {
			code: 'FLOTILLA_CONFIGURATION',
			message: /CDN-Loop/,
		});
	}
});

test('a mirror that leads back to the gateway does not repeat a request forever', async () => {
	const ended = Promise.withResolvers<void>();
	await using live = await Upstream.open((_request, response) => {
		response.end();
		if (live.requests.length === fixedLimits.proxyHops) ended.resolve();
	});
	await using gateway = await gatewayWith((own) => ({ to: live.origin, mirror: own }));
	await gateway.fetch('/a', { method: 'POST', body: 'order' });
	await ended.promise;
	// Nobody gets the response to the last copy, so only the log shows its rejection.
	while (loopWarnings(gateway).length === 0 && live.requests.length === fixedLimits.proxyHops) {
		await gateway.fetch('/health/live');
	}
	assert.equal(live.requests.length, fixedLimits.proxyHops);
});

test('the entries of other proxies are passed on, and do not count', async () => {
	await using live = await Upstream.open((request, response) => {
		response.end(request.headers['cdn-loop']);
	});
	await using gateway = await gatewayWith(() => ({ to: live.origin }));
	const others = 'cloudflare; loops=1, flotilla.example, my-flotilla, '.repeat(9);
	const allowed =
		others +
		Array(fixedLimits.proxyHops - 1)
			.fill('flotilla')
			.join(', ');
	const response = await gateway.fetch('/a', { headers: { 'cdn-loop': allowed } });
	assert.equal(await response.text(), `${allowed}, flotilla`);
	const beyond = await gateway.fetch('/a', { headers: { 'cdn-loop': `${allowed},flotilla` } });
	assert.equal(beyond.status, 508);
});
