import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { Cancellation } from '../context/cancellation.ts';
import { stream } from '../contract/definition.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { nodeHost } from '../node/node-host.ts';
import { type FrameKind, frameKind } from '../transport/frame.ts';
import type { IncomingRequest } from '../transport/incoming-request.ts';
import { TransportServer } from '../transport/server.ts';
import { enterRaw, type RawPeer, rawToken } from '../transport/testing-raw-peer.ts';
import type { CallRequest } from './call-request.ts';
import { CallServer } from './call-server.ts';
import { ItemFlow } from './item-flow.ts';
import { type Pipeline, pipeline } from './testing-pipeline.ts';
import { rawCall } from './testing-request.ts';

/** An instance that streams numbers, each with some text, and a raw connection to it. */
async function openCounter(
	opened: AsyncDisposableStack,
	text = '',
): Promise<{ peer: RawPeer; pipe: Pipeline; yielded: () => number }> {
	let yielded = 0;
	const output = z.object({ number: z.int(), text: z.string() });
	const pipe = pipeline(
		{
			version: 1,
			queries: { count: { input: z.object({ to: z.int() }), output: stream(output) } },
		},
		{
			count: async function* ({ to }: { to: number }) {
				for (let number = 1; number <= to; number++) {
					yielded = number;
					yield { number, text };
				}
			} as never,
		},
	);
	const calls = new CallServer(pipe.caller);
	const server = await TransportServer.listen({
		host: nodeHost(),
		listen: { host: '127.0.0.1', port: 0 },
		instance: 'tested',
		serves: [],
		token: rawToken,
		tls: undefined,
		handlers: new Map([['call', (body, request) => calls.call(body, request)]]),
		rejected: ({ message }) => assert.fail(message),
	});
	opened.defer(async () => {
		await server.drain();
		server.close();
	});
	const peer = opened.use(await enterRaw(server.address));
	return { peer, pipe, yielded: () => yielded };
}

function count(to: number, more: Partial<CallRequest> = {}): readonly [FrameKind, number, object] {
	return [frameKind.request, 1, rawCall({ to: 'tested@1/count', input: { to }, ...more })];
}

/**
 * Returns the kinds of all frames until the pong: everything that may be sent without more credit.
 */
async function kindsUntilPong(peer: RawPeer): Promise<readonly string[]> {
	const kinds: string[] = [];
	// The items leave in later turns than the first pong.
	for (let turn = 0; turn < 20; turn++) await new Promise(setImmediate);
	peer.send([frameKind.ping, 0, '']);
	for (;;) {
		const frame = await peer.next();
		if (frame === undefined || frame.kind === frameKind.pong) return kinds;
		const name = Object.entries(frameKind).find(([, kind]) => kind === frame.kind)?.[0];
		kinds.push(String(name));
	}
}

test('only requested items are sent', async () => {
	await using opened = new AsyncDisposableStack();
	const { peer } = await openCounter(opened);
	peer.send(count(5, { credit: 0 }));
	assert.deepEqual(await kindsUntilPong(peer), []);
	peer.send([frameKind.credit, 1, '2']);
	assert.deepEqual(await kindsUntilPong(peer), ['item', 'item']);
	peer.send([frameKind.credit, 1, '1'], [frameKind.credit, 1, '1']);
	assert.deepEqual(await kindsUntilPong(peer), ['item', 'item']);
});

test('one item is sent when the request has no credit', async () => {
	await using opened = new AsyncDisposableStack();
	const { peer } = await openCounter(opened);
	peer.send(count(5));
	assert.deepEqual(await kindsUntilPong(peer), ['item']);
});

test('the end needs no credit', async () => {
	await using opened = new AsyncDisposableStack();
	const { peer } = await openCounter(opened);
	peer.send(count(3, { credit: 3 }));
	assert.deepEqual(await kindsUntilPong(peer), ['item', 'item', 'item', 'end']);
});

test('a stream ends behind the first item that differs from `readsWhile`', async () => {
	await using opened = new AsyncDisposableStack();
	const { peer, yielded } = await openCounter(opened);
	peer.send(count(10, { credit: 10, readsWhile: { number: 1, text: '' } }));
	assert.deepEqual(await kindsUntilPong(peer), ['item', 'item', 'end']);
	assert.equal(yielded(), 2);
});

test('a deadline ends a stream that waits for credit', async () => {
	await using opened = new AsyncDisposableStack();
	const { peer, pipe } = await openCounter(opened);
	peer.send(count(5, { credit: 1, timeoutMs: 1_000 }));
	assert.deepEqual(await kindsUntilPong(peer), ['item']);
	pipe.clock.advance(1_100);
	const { kind, body } = (await peer.next()) ?? {};
	assert.equal(kind, frameKind.error);
	assert.match(body ?? '', /FLOTILLA_DEADLINE_EXCEEDED/);
});

test('a reader that leaves early causes no error', async () => {
	await using opened = new AsyncDisposableStack();
	const { peer, pipe, yielded } = await openCounter(opened);
	peer.send(count(5, { credit: 1 }));
	assert.deepEqual(await kindsUntilPong(peer), ['item']);
	peer.send([frameKind.cancel, 1, '"FLOTILLA_CANCELLED"']);
	assert.deepEqual(await kindsUntilPong(peer), []);
	assert.ok(yielded() < 5);
	assert.equal(pipe.telemetry.spans.list()[0]?.outcome, 'ok');
});

test('a reader whose deadline has passed ends the source with an error', async () => {
	await using opened = new AsyncDisposableStack();
	const { peer, pipe } = await openCounter(opened);
	peer.send(count(5, { credit: 1 }));
	assert.deepEqual(await kindsUntilPong(peer), ['item']);
	peer.send([frameKind.cancel, 1, '"FLOTILLA_DEADLINE_EXCEEDED"']);
	assert.deepEqual(await kindsUntilPong(peer), []);
	assert.equal(pipe.telemetry.spans.list()[0]?.outcome, 'FLOTILLA_DEADLINE_EXCEEDED');
});

test('a reader that does not read its items pauses the source', async () => {
	await using opened = new AsyncDisposableStack();
	const { peer, yielded } = await openCounter(opened, 'x'.repeat(100_000));
	peer.socket.pause();
	peer.send(count(100_000, { credit: 100_000 }));
	// Waits until the source has stopped for a while: the queued items fill some buffers, but not the
	// memory.
	for (let still = 0, last = -1; still < 200; still = yielded() === last ? still + 1 : 0) {
		last = yielded();
		assert.ok(last < 1_000, 'the source keeps producing');
		await new Promise(setImmediate);
	}
	assert.ok(yielded() > 10);
	const upTo = yielded();
	peer.socket.resume();
	for (let number = 1; number <= upTo + 10; number++) {
		assert.equal((await peer.next())?.kind, frameKind.item);
	}
});

test('waiting for credit leaves no listeners behind', async () => {
	const cancellation = new Cancellation();
	let listeners = 0;
	const subscribe = cancellation.subscribe.bind(cancellation);
	cancellation.subscribe = (listener) => {
		listeners++;
		subscribe(listener);
	};
	const asked = { isHeld: false } as IncomingRequest;
	const flow = new ItemFlow(asked, cancellation, 0);
	for (let item = 0; item < 100; item++) {
		const permit = flow.permit();
		asked.onCredit?.(1);
		assert.equal(await permit, true);
	}
	assert.equal(listeners, 1);
	const last = flow.permit();
	cancellation.cancel(new FlotillaError('FLOTILLA_CANCELLED', 'The reader left.'));
	assert.equal(await last, false);
});
