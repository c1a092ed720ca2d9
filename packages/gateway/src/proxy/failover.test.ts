import assert from 'node:assert/strict';
import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { transportLimits } from 'flotilla/internal';
import { type ProxyOptions, proxy } from '../proxy-route.ts';
import { openTestGateway, type TestGateway } from '../testing-gateway.ts';
import { Upstream } from './testing-upstream.ts';

function echo(): Promise<Upstream> {
	return Upstream.open(async (request, response) => response.end(await text(request)));
}

/** A service that has stopped, so that connections to its port fail. */
async function stopped(): Promise<Upstream> {
	const upstream = await echo();
	await upstream[Symbol.asyncDispose]();
	return upstream;
}

function gatewayTo(to: ProxyOptions['to'], more: Partial<ProxyOptions> = {}): Promise<TestGateway> {
	return openTestGateway({ routes: [proxy('/*', { to, auth: 'public', ...more })] });
}

async function post(gateway: TestGateway, body: unknown = 'order'): Promise<string> {
	const response = await gateway.fetch('/a', { method: 'POST', body, duplex: 'half' } as never);
	return `${response.status} ${await response.text()}`;
}

test('a request passes over unreachable targets with its whole body, and is mirrored once', async () => {
	const large = 'x'.repeat(300_000);
	for (const [body, sent] of [
		['small', 'small'],
		[large, large],
		[new Blob(['streamed']).stream(), 'streamed'],
	] as const) {
		await using live = await echo();
		await using mirror = await echo();
		const dead = await stopped();
		// The second target is a name that does not resolve.
		const to = { [dead.origin]: 100, 'http://a..invalid': 100, [live.origin]: 1 };
		await using gateway = await gatewayTo(to, { mirror: mirror.origin });
		assert.equal(await post(gateway, body), `200 ${sent}`);
		assert.equal(live.requests.length, 1);
		const copies = sent === large ? 0 : 1;
		while (mirror.requests.length < copies) await once(mirror.server, 'request');
		assert.equal(mirror.requests.length, copies);
	}
});

test('an unreachable target is ejected, and gets its share again once it has recovered', async (t) => {
	await using live = await echo();
	await using flaky = await stopped();
	await using gateway = await gatewayTo({ [flaky.origin]: 1, [live.origin]: 1 });
	const { clock } = gateway.fleet.host;
	let nowMs = clock.monotonicMs();
	t.mock.method(clock, 'monotonicMs', () => nowMs);
	const postTen = async (): Promise<void> => {
		const responses = await Promise.all(Array.from({ length: 10 }, () => post(gateway)));
		assert.deepEqual(new Set(responses), new Set(['200 order']));
	};
	await postTen();
	await flaky.restart();
	await postTen();
	assert.deepEqual([flaky.requests.length, live.requests.length], [0, 20]);
	nowMs += transportLimits.ejectionMs;
	await postTen();
	const probes = flaky.requests.length;
	await postTen();
	assert.equal(flaky.requests.length - probes, 5);
	const lines = gateway.logs.filter(({ fields }) => fields.target === flaky.origin);
	assert.deepEqual(
		lines.map(({ level }) => level),
		['warn', 'info'],
	);
});

test('a target that never completes a connection does not use up the time of the request', async () => {
	await using live = await echo();
	// It never responds to the TLS handshake.
	await using silent = createServer((socket) => socket.resume()).listen(0, '127.0.0.1');
	await once(silent, 'listening');
	const origin = `https://127.0.0.1:${(silent.address() as AddressInfo).port}`;
	await using gateway = await gatewayTo({ [origin]: 100, [live.origin]: 1 }, { timeoutMs: 2_000 });
	assert.equal(await post(gateway, new Blob(['order']).stream()), '200 order');
});

test('if all targets are down the response is 502 without effect, and the first to recover serves at once', async () => {
	await using first = await stopped();
	await using second = await stopped();
	await using unused = await echo();
	await using gateway = await gatewayTo({
		[first.origin]: 9,
		[second.origin]: 1,
		[unused.origin]: 0,
	});
	for (let round = 0; round < 2; round++) {
		assert.match(await post(gateway), /^502 .*"FLOTILLA_UPSTREAM_FAILED".*"effect":"none"/);
	}
	await second.restart();
	assert.equal(await post(gateway), '200 order');
});

test('a request with a body that may have arrived is not repeated', async () => {
	await using breaking = await Upstream.open((request) => request.socket.destroy());
	await using live = await echo();
	const dead = await stopped();
	await using gateway = await gatewayTo({
		[dead.origin]: 999,
		[breaking.origin]: 99,
		[live.origin]: 1,
	});
	assert.match(await post(gateway), /^502 .*"effect":"unknown"/);
	using connection = await gateway.connect();
	connection.write(
		'GET /a HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n1\r\na\r\n0\r\n\r\n',
	);
	assert.notEqual((await connection.response()).status, 200);
	assert.equal(live.requests.length, 0);
});
