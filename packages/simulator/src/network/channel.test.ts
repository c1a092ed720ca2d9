import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { isFlotillaError } from 'flotilla';
import { runAs, runningProcess } from '../kernel/kernel.ts';
import { pass, run } from '../kernel/testing-kernel.ts';
import type { Channel } from './channel.ts';
import { TestingNetwork } from './testing-network.ts';

class TestingChannel {
	readonly channel: Channel;
	readonly received: unknown[] = [];
	/** The process as which the last message was handled. */
	process: unknown;
	closes = 0;
	error: Error | undefined;

	constructor(channel: Channel) {
		this.channel = channel;
		channel.start({
			message: (payload) => {
				this.received.push(payload);
				this.process = runningProcess();
			},
			closed: (error) => {
				this.closes += 1;
				this.error = error;
			},
		});
	}

	send(payload: number): void {
		this.channel.send({ payload, sizeBytes: 100, digest: payload, describe: () => `${payload}` });
	}
}

async function connected(world: TestingNetwork) {
	const a = world.process('a');
	const b = world.process('db');
	const accepted: TestingChannel[] = [];
	const accept = (channel: Channel) => accepted.push(new TestingChannel(channel));
	const listener = world.network.listenChannel(b.process, 5432, accept);
	const opening = runAs(a.process, () =>
		world.network.openChannel(a.process, { host: 'db', port: 5432 }),
	).then((channel) => new TestingChannel(channel));
	// Together, because the rejection comes while the kernel runs and must have a handler from the
	// start.
	const [client] = await Promise.all([opening, run(world.kernel)]);
	return { a, b, listener, client, server: accepted[0] as TestingChannel };
}

test('messages arrive whole and in order, as they are, in their process', async () => {
	const world = new TestingNetwork({ messages: 5 });
	const { client, server, b } = await connected(world);
	const payload = { rows: [1, 2] };
	client.channel.send({ payload, sizeBytes: 20, digest: 'rows', describe: () => 'rows' });
	client.send(1);
	client.send(2);
	await run(world.kernel);
	assert.deepEqual(server.received, [payload, 1, 2]);
	assert.equal(server.received[0], payload);
	assert.equal(server.process, b.process);
	assert.equal(world.network.messages[0]?.text, 'rows');
	client.channel.end();
	await run(world.kernel);
	assert.deepEqual([client.closes, client.error], [1, undefined]);
	assert.deepEqual([server.closes, server.error], [1, undefined]);
});

test('messages that are sent at the same time arrive in one event, after the time to make them all', async () => {
	const world = new TestingNetwork({ messages: 5 });
	const { client, server } = await connected(world);
	const eventsBefore = world.kernel.trace.count;
	for (const payload of [1, 2, 3])
		client.channel.send({ payload, sizeBytes: 1, madeInMs: 100, digest: payload });
	await pass(world.kernel, 299);
	assert.deepEqual(server.received, []);
	client.send(4);
	await run(world.kernel);
	assert.deepEqual(server.received, [1, 2, 3, 4]);
	assert.equal(world.network.messages.length, 4, 'the log has each of them');
	assert.equal(world.kernel.trace.count - eventsBefore, 3, 'two arrivals, and the wait');
});

test('whatever breaks, what arrives is the beginning of what was sent', async () => {
	let unconnected = 0;
	await fc.assert(
		fc.property(fc.nat(), fc.integer({ min: 1, max: 60 }), async (seed, count) => {
			const world = new TestingNetwork({
				seed,
				faults: ['network.delay', ['network.loss', 5], ['network.reset', 4], 'network.half-open'],
			});
			const both = await connected(world).catch((error: unknown) => {
				assert.ok(isFlotillaError(error, 'FLOTILLA_CONNECTION_FAILED'), String(error));
			});
			// One in ten messages is lost, so some handshakes fail, and nothing is sent.
			if (both?.server === undefined) {
				unconnected += 1;
				return;
			}
			const { client, server } = both;
			for (let number = 0; number < count; number++) {
				client.send(number);
				await pass(world.kernel, number % 3);
			}
			client.channel.end();
			await run(world.kernel);
			const expected = Array.from({ length: server.received.length }, (_, index) => index);
			assert.deepEqual(server.received, expected);
			const fine = client.error === undefined && server.error === undefined;
			if (fine) assert.equal(server.received.length, count);
			assert.deepEqual([client.closes, server.closes], [1, 1]);
		}),
		{ numRuns: 150 },
	);
	assert.ok(unconnected < 10, `${unconnected} of 150 connections were never made`);
});

test('the hash sees the digest of every message', async () => {
	const hashes = new Set<string>();
	for (const payload of [1, 2, 1]) {
		const world = new TestingNetwork();
		const { client } = await connected(world);
		client.send(payload);
		await run(world.kernel);
		hashes.add(world.kernel.trace.hash);
	}
	assert.equal(hashes.size, 2);
});

test('a channel reaches no byte stream, and a stream no channel', async () => {
	const world = new TestingNetwork();
	const { a, b, listener } = await connected(world);
	const rejected = (error: unknown) => isFlotillaError(error, 'FLOTILLA_CONNECTION_FAILED');
	await Promise.all([
		assert.rejects(a.network.connect({ host: 'db', port: 5432 }), rejected),
		run(world.kernel),
	]);
	await b.network.listen({ host: 'db', port: 80 }, () => {});
	await Promise.all([
		assert.rejects(world.network.openChannel(a.process, { host: 'db', port: 80 }), rejected),
		run(world.kernel),
	]);
	const again = () => world.network.listenChannel(b.process, 5432, () => {});
	assert.throws(again, (error) => isFlotillaError(error, 'FLOTILLA_ADDRESS_IN_USE'));
	listener.close();
	again().close();
});

test('a crash resets the other side; destroying is silent here and an end there', async () => {
	const world = new TestingNetwork();
	const first = await connected(world);
	world.kill(first.b, 'crash');
	await run(world.kernel);
	assert.match(first.client.error?.message ?? '', /ECONNRESET/);
	assert.equal(first.server.closes, 0);

	const other = await connected(new TestingNetwork());
	other.client.channel.destroy();
	assert.equal(other.client.closes, 0);
	other.client.send(1);
});

test('what arrives before the start waits for it', async () => {
	const world = new TestingNetwork();
	const [a, b] = [world.process('a'), world.process('db')];
	world.network.listenChannel(b.process, 1, (channel) => {
		const server = new TestingChannel(channel);
		server.send(1);
		server.send(2);
		channel.end();
	});
	const opening = world.network.openChannel(a.process, { host: 'db', port: 1 });
	await run(world.kernel);
	const client = new TestingChannel(await opening);
	assert.deepEqual(client.received, []);
	await run(world.kernel);
	assert.deepEqual(client.received, [1, 2]);
	assert.deepEqual([client.closes, client.error], [1, undefined]);
});
