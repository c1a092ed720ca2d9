import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { once } from 'node:events';
import { test } from 'node:test';
import { advancing } from '../call/testing-advancing.ts';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { formatLimits } from '../host/format-limits.ts';
import { hostLimits } from '../host/limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { frameKind, parseBody } from './frame.ts';
import { proofOf } from './handshake.ts';
import type { IncomingRequest } from './incoming-request.ts';
import { transportLimits } from './limits.ts';
import { TransportServer, type TransportServerParts } from './server.ts';
import {
	connectRaw,
	enterRaw,
	type RawPeer,
	type RawSaid,
	rawNonce,
	rawToken,
} from './testing-raw-peer.ts';

const token = 'a token of many characters';

interface Taken {
	readonly body: unknown;
	readonly request: IncomingRequest;
}

/** An instance that keeps its requests, so that the test can respond to them. */
async function openServer(
	opened: AsyncDisposableStack,
	parts: Partial<TransportServerParts> = {},
): Promise<{ server: TransportServer; taken: Taken[]; rejections: string[] }> {
	const taken: Taken[] = [];
	const rejections: string[] = [];
	const take = (body: Uint8Array, request: IncomingRequest): void =>
		void taken.push({ body: parseBody(body), request });
	const server = await TransportServer.listen({
		host: nodeHost(),
		listen: { host: '127.0.0.1', port: 0 },
		instance: 'tested',
		serves: ['orders', 'orders@1'],
		token: rawToken,
		tls: undefined,
		handlers: new Map([['call', take]]),
		rejected: ({ code }) => rejections.push(code),
		...parts,
	});
	opened.defer(async () => {
		await server.drain();
		server.close();
	});
	return { server, taken, rejections };
}

const request = { to: 'orders@1/place', traceparent: '', depth: 0 };

/** Resolves when the server has processed everything that the peer has sent. */
async function settled(peer: RawPeer): Promise<void> {
	peer.send([frameKind.ping, 0, '']);
	assert.equal((await peer.next())?.kind, frameKind.pong);
}

test('a peer that does not start with a hello gets the reason and is disconnected', async () => {
	await using opened = new AsyncDisposableStack();
	const { server, rejections } = await openServer(opened);
	const hello = { wire: 2, instance: 'raw', nonce: rawNonce() };
	const cases: readonly (readonly [string, RawSaid | Uint8Array])[] = [
		['a call before the hello', [frameKind.request, 1, request]],
		['a hello that is no JSON', [frameKind.hello, 0, '{']],
		['a hello that is a list', [frameKind.hello, 0, '[]']],
		['a hello that is null', [frameKind.hello, 0, 'null']],
		['an older version', [frameKind.hello, 0, { ...hello, wire: 1 }]],
		['a newer version', [frameKind.hello, 0, { ...hello, wire: 3 }]],
		['a version that is a string', [frameKind.hello, 0, { ...hello, wire: '1' }]],
		['a nonce that is too short', [frameKind.hello, 0, { ...hello, nonce: 'ab' }]],
		['a nonce in capitals', [frameKind.hello, 0, { ...hello, nonce: 'A'.repeat(64) }]],
		['a proof that is no text', [frameKind.hello, 0, { ...hello, proof: [] }]],
		['fields of the prototype', [frameKind.hello, 0, '{"__proto__":{"wire":1}}']],
		['nested too deep', [frameKind.hello, 0, '['.repeat(8_000)]],
		['more than a hello may have', new Uint8Array([0, 0, 0x40, 1])],
		['HTTP', new TextEncoder().encode('GET / HTTP/1.1\r\n\r\n')],
	];
	for (const [name, said] of cases) {
		using peer = await connectRaw(server.address);
		assert.equal((await peer.next())?.kind, frameKind.greeting, name);
		if (said instanceof Uint8Array) peer.socket.write(said);
		else peer.send(said);
		assert.equal((await peer.next())?.kind, frameKind.closing, name);
		assert.equal(await peer.next(), undefined, name);
	}
	assert.equal(rejections.length, cases.length);
	assert.ok(
		rejections.every((code) => /^FLOTILLA_(FRAME_MALFORMED|CONNECTION_FAILED)$/.test(code)),
	);
});

test('only a new proof proves the token; an old one is rejected', async () => {
	await using opened = new AsyncDisposableStack();
	const { server, rejections } = await openServer(opened, { token });
	const { crypto } = nodeHost();
	const client = rawNonce();
	const hello = { wire: 2, instance: 'raw', nonce: client };
	const greeted = async (): Promise<readonly [RawPeer, string]> => {
		const peer = opened.use(await connectRaw(server.address));
		const { nonce } = JSON.parse((await peer.next())?.body ?? '') as { nonce: string };
		return [peer, nonce];
	};

	const [good, nonce] = await greeted();
	const proof = proofOf('client', token, { offered: 2, wire: 2, server: nonce, client }, crypto);
	good.send([frameKind.hello, 0, { ...hello, proof }]);
	const welcome = JSON.parse((await good.next())?.body ?? '') as { proof: string };
	assert.equal(
		welcome.proof,
		proofOf('server', token, { offered: 2, wire: 2, server: nonce, client }, crypto),
	);

	const [replaying] = await greeted();
	replaying.send([frameKind.hello, 0, { ...hello, proof }]);
	const [reflecting, other] = await greeted();
	const reflected = proofOf(
		'server',
		token,
		{ offered: 2, wire: 2, server: other, client },
		crypto,
	);
	reflecting.send([frameKind.hello, 0, { ...hello, proof: reflected }]);
	const [silent] = await greeted();
	silent.send([frameKind.hello, 0, hello]);
	const [empty] = await greeted();
	empty.send([frameKind.hello, 0, { ...hello, proof: '' }]);
	for (const peer of [replaying, reflecting, silent, empty]) {
		const { kind, body } = (await peer.next()) ?? {};
		assert.equal(kind, frameKind.closing);
		assert.ok(!body?.includes(token));
		assert.match(body ?? '', /FLOTILLA_UNAUTHENTICATED/);
		assert.equal(await peer.next(), undefined);
	}
	assert.equal(rejections.length, 4);
});

test('a peer that does not finish the handshake in time is disconnected, even if it keeps sending', async () => {
	await using opened = new AsyncDisposableStack();
	const clock = new ManualClock();
	const { server } = await openServer(opened, { host: { ...nodeHost(), clock } });
	using peer = await connectRaw(server.address);
	while (clock.timers === 0) await new Promise(setImmediate);
	clock.advance(0);
	await peer.next();
	peer.socket.write(new Uint8Array([0, 0]));
	clock.advance(transportLimits.connectTimeoutMs - 1);
	peer.socket.write(new Uint8Array([0]));
	assert.equal(peer.socket.destroyed, false);
	clock.advance(1);
	assert.equal(await peer.next(), undefined);
});

test('attackers that hold many connections make room, and no instance does', async () => {
	await using opened = new AsyncDisposableStack();
	const clock = new ManualClock();
	const { server } = await openServer(opened, { host: { ...nodeHost(), clock } });
	const enter = async () => opened.use(await advancing(clock, enterRaw(server.address)));
	const instance = await enter();
	const attackers: RawPeer[] = [];
	for (let count = 0; count <= hostLimits.pendingHandshakes; count++) {
		attackers.push(opened.use(await connectRaw(server.address)));
	}
	await attackers[0]?.closed;
	await advancing(clock, settled(await enter()));
	await attackers[1]?.closed;
	await advancing(clock, settled(instance));
	assert.equal(attackers.at(-1)?.socket.destroyed, false);
});

test('after the handshake, a malformed frame ends only its connection', async () => {
	await using opened = new AsyncDisposableStack();
	const { server, taken } = await openServer(opened);
	using other = await enterRaw(server.address);
	const cases: readonly (readonly [string, RawSaid])[] = [
		['a second hello', [frameKind.hello, 0, { wire: 2, instance: 'raw', nonce: rawNonce() }]],
		['a frame of a listener', [frameKind.reply, 1, '1']],
		['a call without a number', [frameKind.request, 0, request]],
		['a call that is no JSON', [frameKind.request, 1, '{']],
		['a request without a handler', [frameKind.request, 1, request, '']],
		['a handler whose name never ends', [frameKind.request, 1, request, 'x'.repeat(101)]],
		['a credit of nothing', [frameKind.credit, 1, '0']],
		['a credit that no number holds', [frameKind.credit, 1, '1e30']],
		['a cancel that is no text', [frameKind.cancel, 1, '{"toString":1}']],
	];
	for (const [name, said] of cases) {
		using peer = await enterRaw(server.address);
		peer.send(said);
		const closing = await peer.next();
		assert.equal(closing?.kind, frameKind.closing, name);
		assert.match(closing?.body ?? '', /FLOTILLA_FRAME_MALFORMED/, name);
		assert.equal(await peer.next(), undefined, name);
	}
	assert.deepEqual(taken, []);
	await settled(other);
});

test('requests that arrive together each start in an empty async context', async () => {
	await using opened = new AsyncDisposableStack();
	const store = new AsyncLocalStorage<string>();
	const seen: (string | undefined)[] = [];
	const enter = (): void => {
		seen.push(store.getStore());
		store.enterWith('acme');
	};
	const { server } = await openServer(opened, { handlers: new Map([['call', enter]]) });
	using peer = await enterRaw(server.address);
	peer.send([frameKind.message, 0, request, 'call'], [frameKind.message, 0, request, 'call']);
	await settled(peer);
	assert.deepEqual(seen, [undefined, undefined]);
});

test('cancel and credit for an unknown request are ignored', async () => {
	await using opened = new AsyncDisposableStack();
	const { server } = await openServer(opened);
	using peer = await enterRaw(server.address);
	peer.send([frameKind.cancel, 9, '"FLOTILLA_CANCELLED"'], [frameKind.credit, 9, '3']);
	await settled(peer);
});

test('a number in use cannot be used again', async () => {
	await using opened = new AsyncDisposableStack();
	const { server } = await openServer(opened);
	using peer = await enterRaw(server.address);
	peer.send([frameKind.request, 1, request], [frameKind.request, 1, request]);
	assert.equal((await peer.next())?.kind, frameKind.closing);
});

test('the response to a cancelled call does not go to the next call with its number', async () => {
	await using opened = new AsyncDisposableStack();
	const { server, taken } = await openServer(opened);
	using peer = await enterRaw(server.address);
	peer.send(
		[frameKind.request, 1, request],
		[frameKind.cancel, 1, '"FLOTILLA_CANCELLED"'],
		[frameKind.request, 1, request],
	);
	await settled(peer);
	const [first, second] = taken;
	first?.request.item('"old"');
	first?.request.reply('"old"');
	second?.request.reply('"new"');
	assert.deepEqual(await peer.next(), { kind: frameKind.reply, exchange: 1, body: '"new"' });
});

test('the requests of a broken connection are cancelled', async () => {
	await using opened = new AsyncDisposableStack();
	const { server, taken } = await openServer(opened);
	const peer = await enterRaw(server.address);
	peer.send([frameKind.request, 1, request], [frameKind.request, 2, request]);
	await settled(peer);
	const codes = taken.map(({ request }) => {
		return new Promise((resolve) => {
			request.onCancel = resolve;
		});
	});
	peer.socket.destroy();
	assert.deepEqual(await Promise.all(codes), ['FLOTILLA_CANCELLED', 'FLOTILLA_CANCELLED']);
});

test('no requests are read from a peer that does not read its responses', async () => {
	await using opened = new AsyncDisposableStack();
	const { server } = await openServer(opened);
	using peer = await enterRaw(server.address);
	peer.socket.pause();
	// Each ping requires a pong. Together they exceed all buffers between the two sides.
	const pings = Buffer.alloc(9 * 100_000);
	for (let at = 0; at < pings.length; at += 9) pings.set([0, 0, 0, 5, frameKind.ping], at);
	let sentBytes = 0;
	while (peer.socket.write(pings) || (await drainedSoon(peer))) {
		sentBytes += pings.length;
		assert.ok(sentBytes < 200_000_000, 'the instance keeps reading');
	}
});

test('a peer that does not read its responses is disconnected before they fill the memory', async () => {
	await using opened = new AsyncDisposableStack();
	const { server, taken, rejections } = await openServer(opened);
	using peer = await enterRaw(server.address);
	for (let number = 1; number <= 8; number++) peer.send([frameKind.request, number, request]);
	await settled(peer);
	peer.socket.pause();
	let cancelled = 0;
	for (const { request } of taken) request.onCancel = () => cancelled++;
	const response = `"${'x'.repeat(formatLimits.frameBytes - 100)}"`;
	for (const { request } of taken) request.reply(response);
	assert.deepEqual(rejections, ['FLOTILLA_OVERLOADED']);
	assert.equal(cancelled, 8 - Math.ceil(transportLimits.sendBufferBytes / response.length) + 1);
	peer.socket.resume();
	await peer.closed;
});

/** Whether the other side reads everything within many turns. */
async function drainedSoon({ socket }: RawPeer): Promise<boolean> {
	const drained = once(socket, 'drain').then(() => true);
	const turns = async (): Promise<boolean> => {
		for (let turn = 0; turn < 2_000; turn++) await new Promise(setImmediate);
		return false;
	};
	return Promise.race([drained, turns()]);
}
