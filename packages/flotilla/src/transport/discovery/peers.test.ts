import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advancing } from '../../call/testing-advancing.ts';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import type { FlotillaError } from '../../errors/flotilla-error.ts';
import { formatLimits } from '../../host/format-limits.ts';
import type { Host } from '../../host/host.ts';
import type { LogRecord } from '../../host/logs.ts';
import type { Address } from '../../host/network.ts';
import { type Registry, staticRegistry } from '../../host/registry.ts';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { Telemetry } from '../../telemetry/telemetry.ts';
import { frameKind, textOf } from '../frame.ts';
import { listenRaw, type RawListener, type RawPeer, rawToken } from '../testing-raw-peer.ts';
import { connections } from './connections.ts';
import { Peers } from './peers.ts';

/** A process that calls others, with a manual clock, and raw connections in place of the others. */
async function openPeers(
	opened: AsyncDisposableStack,
	count = 1,
): Promise<{ peers: Peers; clock: ManualClock; listeners: readonly RawListener[] }> {
	const clock = new ManualClock();
	const listeners = await Promise.all(Array.from({ length: count }, () => listenRaw(opened)));
	const registry = staticRegistry({ mail: listeners });
	return { peers: peersOf(opened, 'tested', [], registry, clock), clock, listeners };
}

function peersOf(
	opened: AsyncDisposableStack,
	instance: string,
	serves: readonly string[],
	registry: Registry,
	clock = nodeHost().clock,
	log: LogRecord[] = [],
): Peers {
	const logs = { write: (record: LogRecord) => void log.push(record), flush: async () => {} };
	const host: Host = { ...nodeHost(), clock, logs };
	const telemetry = new Telemetry({ clock, logs });
	const listen = { host: '127.0.0.1', port: 0 };
	const transport = { registry, listen, token: rawToken, connections };
	const peers = new Peers({
		host,
		telemetry,
		instance,
		serves,
		transport,
		policies: {},
		limits: defaultLimits,
	});
	opened.defer(async () => {
		await peers.drain();
		peers.close();
	});
	return peers;
}

async function codeOf(response: Promise<unknown>): Promise<string> {
	return response.then(
		() => 'responded',
		(error: FlotillaError) => error.code,
	);
}

test('a request that exceeds the frame limit is rejected and leaves no state behind', async () => {
	await using opened = new AsyncDisposableStack();
	const { peers, clock, listeners } = await openPeers(opened);
	const long = 'x'.repeat(formatLimits.frameBytes);
	const responded = codeOf(peers.request({ service: 'mail' }, 'event', long));
	await advancing(clock, (listeners[0] as RawListener).admit('mail'));
	assert.equal(await advancing(clock, responded), 'FLOTILLA_BODY_TOO_LARGE');
	// The timeout for a response passes although there was no request.
	clock.advance(defaultLimits.peerTimeoutMs);
});

const rejection = { code: 'FLOTILLA_NOT_LISTENING', message: 'No.', effect: 'none' };
const responses: readonly (readonly [string, string, (peer: RawPeer, exchange: number) => void])[] =
	[
		['a reply', 'responded', (peer, exchange) => peer.send([frameKind.reply, exchange, ''])],
		[
			'an error',
			rejection.code,
			(peer, exchange) => peer.send([frameKind.error, exchange, rejection]),
		],
		['nothing', 'FLOTILLA_CONNECTION_LOST', () => {}],
		['a broken connection', 'FLOTILLA_CONNECTION_LOST', (peer) => peer.socket.destroy()],
		[
			'an error without a code',
			'FLOTILLA_CONNECTION_LOST',
			(peer, exchange) => peer.send([frameKind.error, exchange, '{}']),
		],
		[
			'the end of something else',
			'FLOTILLA_CONNECTION_LOST',
			(peer, exchange) => peer.send([frameKind.end, exchange, '']),
		],
	];
for (const [name, code, response] of responses) {
	test(`a request that gets ${name} ends`, async () => {
		await using opened = new AsyncDisposableStack();
		const { peers, clock, listeners } = await openPeers(opened);
		const responded = codeOf(peers.request({ service: 'mail' }, 'event', '{}'));
		const peer = await advancing(clock, (listeners[0] as RawListener).admit('mail'));
		const frame = await advancing(clock, peer.next());
		assert.equal(frame?.kind, frameKind.request);
		response(peer, frame?.exchange ?? 0);
		const isSilent = name === 'nothing';
		assert.equal(await advancing(clock, responded, isSilent ? 1_000 : 0), code);
	});
}

test('a caller warns when a copy of an instance runs beside it', async () => {
	await using opened = new AsyncDisposableStack();
	const endpoints: Address[] = [];
	const registry = { instancesOf: () => endpoints };
	for (const name of ['mail-1', 'mail-2', 'mail-1']) {
		const peers = peersOf(opened, name, ['mail@1'], registry);
		await peers.listen();
		endpoints.push(peers.address as Address);
	}
	const log: LogRecord[] = [];
	const caller = peersOf(opened, 'caller', [], registry, undefined, log);
	// The search for an unknown instance connects to all.
	await codeOf(caller.request({ service: 'mail', instance: 'mail-3' }, 'name', ''));
	const warnings = log.filter(
		({ message }) => message === 'two endpoints claim to be the same instance',
	);
	assert.equal(warnings.length, 1);
	assert.match(JSON.stringify(warnings), /mail-1/);
});

test('a request reaches the instance that it names, and bytes come back as bytes', async () => {
	await using opened = new AsyncDisposableStack();
	const endpoints: { host: string; port: number }[] = [];
	const registry = { instancesOf: () => endpoints };
	for (const name of ['mail-1', 'mail-2', 'mail-3']) {
		const peers = peersOf(opened, name, ['mail@1'], registry);
		peers.handle('name', (body, { instance }) =>
			Uint8Array.of(...body, ...new TextEncoder().encode(`${instance}>${name}`)),
		);
		await peers.listen();
		endpoints.push(peers.address as { host: string; port: number });
	}
	const caller = peersOf(opened, 'caller', [], registry);
	for (const instance of ['mail-2', 'mail-3', 'mail-1', 'mail-2']) {
		const response = await caller.request(
			{ service: 'mail@1', instance },
			'name',
			Uint8Array.of(0xff),
		);
		assert.equal(response[0], 0xff);
		assert.equal(new TextDecoder().decode(response.subarray(1)), `caller>${instance}`);
	}
	const absent = codeOf(caller.request({ service: 'mail@1', instance: 'mail-4' }, 'name', ''));
	assert.equal(await absent, 'FLOTILLA_UNAVAILABLE');
	assert.equal(
		await codeOf(caller.request({ service: 'mail' }, 'other', '')),
		'FLOTILLA_UNAVAILABLE',
	);
});

test('a stopping instance completes the requests in flight, and its callers leave', async () => {
	await using opened = new AsyncDisposableStack();
	// Its clock is frozen, so it waits for them however long that takes.
	const mail = peersOf(opened, 'mail-1', ['mail@1'], staticRegistry({}), new ManualClock());
	mail.handle('event', async (body) => body);
	await mail.listen();
	const registry = staticRegistry({ mail: [mail.address as Address] });
	const caller = peersOf(opened, 'caller', [], registry);
	await caller.reach('mail');
	const draining = mail.drain();
	const response = caller.request({ service: 'mail' }, 'event', 'late');
	await draining;
	await mail.empty();
	assert.equal(textOf(await response), 'late');
	assert.equal(caller.instances?.links[0]?.instance, null);
});

test('an instance gets the same responses from itself as from another one', async () => {
	await using opened = new AsyncDisposableStack();
	const endpoints: { host: string; port: number }[] = [];
	const registry = { instancesOf: () => endpoints };
	const log: LogRecord[] = [];
	const mail = peersOf(opened, 'mail-1', ['mail@1'], registry, undefined, log);
	const kept = Uint8Array.of(1, 2);
	mail.handle('kept', () => kept);
	mail.handle('broken', () => {
		throw new RangeError('it fails');
	});
	await mail.listen();
	endpoints.push(mail.address as { host: string; port: number });
	const to = { service: 'mail', instance: 'mail-1' };
	for (const caller of [mail, peersOf(opened, 'caller', [], registry)]) {
		log.length = 0;
		const response = await caller.request(to, 'kept', '');
		response.fill(0);
		assert.deepEqual(kept, Uint8Array.of(1, 2), 'the caller has a copy');
		await assert.rejects(caller.request(to, 'broken', ''), {
			code: 'FLOTILLA_HANDLER_FAILED',
			message: /RangeError: it fails/,
		});
		assert.deepEqual(
			log.map(({ level, message, fields }) => [level, message, fields?.handler]),
			[['error', 'a request of another instance failed', 'broken']],
		);
		assert.match(String(log[0]?.fields?.stack), /peers\.test\.ts/);
		assert.equal(await codeOf(caller.request(to, 'other', '')), 'FLOTILLA_UNAVAILABLE');
		await caller.send(to, 'broken', '');
		await caller.send(to, 'other', '');
	}
});

test('a handler name that a frame cannot carry is rejected where it is given', async () => {
	await using opened = new AsyncDisposableStack();
	const mail = peersOf(opened, 'mail-1', ['mail@1'], staticRegistry({}));
	const longest = 'x'.repeat(formatLimits.handlerNameLength);
	mail.handle(longest, () => 'ok');
	assert.equal((await mail.request({ service: 'mail' }, longest, '')).length, 2);
	for (const name of ['', `${longest}x`, 'two\nlines', 'naïve']) {
		const rejected = { name: 'TypeError', message: /must have 1 to 100/ };
		assert.throws(() => mail.handle(name, () => ''), rejected);
		for (const service of ['mail', 'elsewhere']) {
			await assert.rejects(mail.request({ service }, name, ''), rejected);
			await assert.rejects(mail.send({ service }, name, ''), rejected);
		}
	}
});

test('a message gets no response, and its handler may fail', async () => {
	await using opened = new AsyncDisposableStack();
	const endpoints: { host: string; port: number }[] = [];
	const registry = { instancesOf: () => endpoints };
	const mail = peersOf(opened, 'mail-1', ['mail@1'], registry);
	const got: string[] = [];
	let gotAll: (() => void) | undefined;
	const all = new Promise<void>((resolve) => (gotAll = resolve));
	mail.handle('note', (body) => {
		if (got.push(new TextDecoder().decode(body)) === 3) gotAll?.();
		throw new Error('it fails');
	});
	await mail.listen();
	endpoints.push(mail.address as { host: string; port: number });
	const caller = peersOf(opened, 'caller', [], registry);
	for (const note of ['a', 'b', 'c']) await caller.send({ service: 'mail' }, 'note', note);
	await all;
	assert.deepEqual(got, ['a', 'b', 'c']);
});
