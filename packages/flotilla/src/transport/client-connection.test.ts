import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ManualClock } from '../call/testing-manual-clock.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import { nodeHost } from '../node/node-host.ts';
import { ClientConnection, type ConnectParts } from './client-connection.ts';
import { frameKind, parseBody, textOf } from './frame.ts';
import { proofOf } from './handshake.ts';
import { transportLimits } from './limits.ts';
import {
	listenRaw,
	nonceIn,
	type RawFrame,
	type RawListener,
	type RawSaid,
	rawNonce,
	rawProof,
	rawToken,
} from './testing-raw-peer.ts';

const token = 'a token of many characters';

function partsFor(
	listener: RawListener,
	more: Partial<ConnectParts> = {},
): ConnectParts & { readonly reasons: string[] } {
	const reasons: string[] = [];
	return {
		host: nodeHost(),
		instance: 'tested',
		serves: [],
		token: rawToken,
		to: listener,
		reasons,
		ended: (_connection, reason) => reasons.push(reason?.code ?? 'none'),
		closed: () => {},
		...more,
	};
}

async function codeOf(connecting: Promise<unknown>): Promise<string> {
	return connecting.then(
		() => 'connected',
		(error: FlotillaError) => error.code,
	);
}

function greeting(more: object = {}): RawSaid {
	return [frameKind.greeting, 0, { wire: 2, instance: 'raw', nonce: rawNonce(), ...more }];
}

const cases: readonly (readonly [string, string, ...RawSaid[]])[] = [
	['a welcome without a greeting', 'FRAME_MALFORMED', [frameKind.welcome, 0, { serves: [] }]],
	['two greetings', 'FRAME_MALFORMED', greeting(), greeting()],
	['an older version', 'CONNECTION_FAILED', greeting({ wire: 1 })],
	['a newer version', 'CONNECTION_FAILED', greeting({ wire: 3 })],
	['a response before the welcome', 'FRAME_MALFORMED', greeting(), [frameKind.reply, 1, '1']],
	['a welcome without services', 'FRAME_MALFORMED', greeting(), [frameKind.welcome, 0, {}]],
	[
		'services that are not strings',
		'FRAME_MALFORMED',
		greeting(),
		[frameKind.welcome, 0, { serves: [1] }],
	],
	['a greeting that is too long', 'FRAME_MALFORMED', greeting({ more: 'x'.repeat(20_000) })],
	[
		'a reason for closing',
		'OVERLOADED',
		[frameKind.closing, 0, { code: 'FLOTILLA_OVERLOADED', message: 'Too many.', effect: 'none' }],
	],
	[
		'a rejection without an effect',
		'FRAME_MALFORMED',
		[frameKind.closing, 0, { code: 'x', message: 'y' }],
	],
];
for (const [name, code, ...said] of cases) {
	test(`a listener that sends ${name} is rejected`, async () => {
		await using opened = new AsyncDisposableStack();
		const listener = await listenRaw(opened);
		const connecting = codeOf(ClientConnection.connect(partsFor(listener)));
		const peer = await listener.accept();
		peer.send(...said);
		assert.equal(await connecting, `FLOTILLA_${code}`);
		await peer.closed;
	});
}

test('the connection to a listener that never finishes the handshake is closed', async () => {
	await using opened = new AsyncDisposableStack();
	const clock = new ManualClock();
	const listener = await listenRaw(opened);
	const host = { ...nodeHost(), clock };
	const connecting = codeOf(ClientConnection.connect(partsFor(listener, { host })));
	const peer = await listener.accept();
	while (clock.timers === 0) await new Promise(setImmediate);
	peer.socket.write(new Uint8Array([0]));
	clock.advance(transportLimits.connectTimeoutMs);
	assert.equal(await connecting, 'FLOTILLA_CONNECTION_FAILED');
	await peer.closed;
});

test('a listener that does not know the token is rejected, also when it sends the proof back', async () => {
	for (const kind of ['nothing', 'reflected', 'of another token', 'right'] as const) {
		await using opened = new AsyncDisposableStack();
		const listener = await listenRaw(opened);
		const connecting = codeOf(ClientConnection.connect(partsFor(listener, { token })));
		const peer = await listener.accept();
		const server = rawNonce();
		peer.send(greeting({ nonce: server }));
		const hello = JSON.parse((await peer.next())?.body ?? '') as { nonce: string; proof: string };
		assert.ok(!JSON.stringify(hello).includes(token));
		const prove = (secret: string) =>
			proofOf(
				'server',
				secret,
				{ offered: 2, wire: 2, server, client: hello.nonce },
				nodeHost().crypto,
			);
		const proof = {
			nothing: undefined,
			reflected: hello.proof,
			'of another token': prove('a token that is another'),
			right: prove(token),
		}[kind];
		peer.send([frameKind.welcome, 0, { serves: [], proof }]);
		const expected = kind === 'right' ? 'connected' : 'FLOTILLA_UNAUTHENTICATED';
		assert.equal(await connecting, expected, kind);
	}
});

test('an invalid response ends the exchange and the connection, with the reason', async () => {
	await using opened = new AsyncDisposableStack();
	const listener = await listenRaw(opened);
	const parts = partsFor(listener);
	const connecting = ClientConnection.connect(parts);
	const peer = await listener.admit();
	const connection = await connecting;
	const lost = new Promise<void>((resolve) => {
		connection.request('call', '{}', {
			frame: (_kind, body) => void parseBody(body),
			lost: resolve,
		});
	});
	const { exchange = 0 } = (await peer.next()) ?? {};
	peer.send([frameKind.reply, exchange, 'no JSON']);
	await lost;
	await peer.closed;
	assert.equal(connection.isClosed, true);
	assert.equal(parts.reasons.length, 1);
});

test('responses to unknown requests are ignored', async () => {
	await using opened = new AsyncDisposableStack();
	const listener = await listenRaw(opened);
	const connecting = ClientConnection.connect(partsFor(listener));
	const peer = await listener.admit();
	const connection = await connecting;
	const responded = new Promise<string>((resolve, reject) => {
		connection.request('call', '{}', {
			frame: (_kind, body) => resolve(textOf(body)),
			lost: () => reject(new Error('lost')),
		});
	});
	const { exchange = 0 } = (await peer.next()) ?? {};
	peer.send([frameKind.reply, 77, '1'], [frameKind.end, 78, ''], [frameKind.reply, exchange, '2']);
	assert.equal(await responded, '2');
	connection.close();
});

test('a closed connection rejects requests', async () => {
	await using opened = new AsyncDisposableStack();
	const listener = await listenRaw(opened);
	const connecting = ClientConnection.connect(partsFor(listener));
	await listener.admit();
	const connection = await connecting;
	connection.close();
	assert.throws(
		() => connection.request('call', '{}', { frame: () => {}, lost: () => {} }),
		(error: FlotillaError) => error.code === 'FLOTILLA_UNAVAILABLE' && error.effect === 'none',
	);
});

test('a peer that does not reply to a ping is disconnected, and its requests are lost', async () => {
	await using opened = new AsyncDisposableStack();
	const clock = new ManualClock();
	const listener = await listenRaw(opened);
	const host = { ...nodeHost(), clock };
	const connecting = ClientConnection.connect(partsFor(listener, { host }));
	const peer = await listener.accept();
	const nonce = rawNonce();
	peer.send(greeting({ nonce }));
	const turns = async (until: () => boolean): Promise<void> => {
		while (!until()) {
			clock.advance(0);
			await new Promise(setImmediate);
		}
	};
	let hello: RawFrame | undefined;
	void peer.next().then((frame) => {
		hello = frame;
	});
	await turns(() => hello !== undefined);
	const proof = rawProof('server', nonce, nonceIn(hello));
	peer.send([frameKind.welcome, 0, { serves: [], proof }]);
	const connection = await connecting;
	let isLost = false;
	connection.request('call', '{}', {
		frame: () => assert.fail(),
		lost: () => {
			isLost = true;
		},
	});
	clock.advance(transportLimits.pingIntervalMs);
	connection.keepAlive(clock.monotonicMs());
	clock.advance(transportLimits.pongTimeoutMs - 1);
	connection.keepAlive(clock.monotonicMs());
	assert.equal(isLost, false);
	clock.advance(1);
	connection.keepAlive(clock.monotonicMs());
	assert.equal(isLost, true);
});

test('a peer that does not read gets no further requests', async () => {
	await using opened = new AsyncDisposableStack();
	const listener = await listenRaw(opened);
	const connecting = ClientConnection.connect(partsFor(listener));
	const peer = await listener.admit();
	const connection = await connecting;
	peer.socket.pause();
	const body = `"${'x'.repeat(formatLimits.frameBytes / 2)}"`;
	const ask = () =>
		connection.request('call', body, { frame: () => assert.fail(), lost: () => {} });
	assert.throws(
		() => {
			for (let asked = 0; asked < 20; asked++) ask();
		},
		(error: FlotillaError) => error.code === 'FLOTILLA_OVERLOADED' && error.effect === 'none',
	);
	connection.close();
});
