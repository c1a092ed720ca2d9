import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Tracking } from '../../simulation/platform/parcels/contracts.ts';
import { NatsServer, skip } from './testing-nats.ts';
import { messages, Site, until } from './testing-site.ts';
import { brokerTests } from './testing-suite.ts';

const open = () => new NatsServer().start();

describe('NATS JetStream', { skip, concurrency: 3 }, () => {
	brokerTests(async () => {
		const server = await open();
		// Creates the carrier's stream before an app does. If two clients do so at once, NATS 2.9 may reject one, or confirm it too early.
		await server.publish([]);
		return server;
	});

	test('a delivery that is lost on its way is read again', async () => {
		await using server = await open();
		using site = new Site(server);
		const doomed = new Set(['"a 1"', '"d 2"']);
		// Drops each of two deliveries once, as a route in a cluster may: one among others, and the last one.
		await using proxy = createServer((client) => {
			const upstream = connect(Number(server.port), '127.0.0.1').setEncoding('latin1');
			const filter = (frame: string) =>
				[...doomed].slice(0, 1).some((id) => frame.includes(id) && doomed.delete(id)) ? '' : frame;
			upstream.on('data', (text: string) =>
				client.write(text.replaceAll(/MSG carrier.*\r\n.*\r\n/g, filter), 'latin1'),
			);
			client
				.on('error', () => upstream.destroy())
				.pipe(upstream)
				.on('error', () => client.destroy());
		}).listen(0, '127.0.0.1');
		await once(proxy, 'listening');
		const servers = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
		await server.publish(messages(0, 2));
		await using fleet = await site.run({ broker: server.broker({ servers }) });
		await site.assertPassed(fleet, 2);
		await server.publish(messages(2, 3));
		await site.assertPassed(fleet, 3);
		assert.equal(doomed.size, 0);
	});

	test('an inbound connector skips nothing when its stream has lost its end, and gives the same numbers again', async () => {
		await using server = await open();
		using site = new Site(server);
		const stream = join(server.directory, 'nats/jetstream/$G/streams/CARRIER');
		const synced = join(server.directory, 'synced');
		await server.publish(messages(0, 2));
		await server.kill();
		cpSync(stream, synced, { recursive: true });
		await (await server.start()).publish(messages(2, 4));
		{
			await using first = await site.run();
			await site.assertPassed(first, 4);
		}
		await server.kill();
		rmSync(stream, { recursive: true });
		cpSync(synced, stream, { recursive: true });
		await (await server.start()).publish(messages(4, 8));
		await using fleet = await site.run();
		await site.assertPassed(fleet, 8);
	});

	test('a message with a broken header stops no inbound connector', async () => {
		await using server = await open();
		using site = new Site(server);
		await server.publish([]);
		await server.visit(async (manager) => {
			const socket = connect(Number(server.port), '127.0.0.1').resume();
			// A header that the server stores and the client cannot parse.
			const head = 'NATS/1.0\r\nno name: x\r\n\r\n';
			socket.end(
				`CONNECT {"headers":true,"auth_token":"the token of the test"}\r\nHPUB carrier.scans ${head.length} ${head.length}\r\n${head}\r\n`,
			);
			await until(async () => (await manager.streams.info('CARRIER')).state.messages === 1);
		});
		await server.publish(messages(0, 1));
		await using fleet = await site.run();
		await site.assertPassed(fleet, 1);
		assert.equal(site.logged(/a message of a connector failed/).length, 1);
	});

	test('a backlog of large messages comes in batches that the server can buffer', async (t) => {
		await using server = await open();
		await server.publish(Array.from({ length: 33 }, () => 'x'.repeat(2 ** 20 - 100)));
		const client = server.broker().open(() => {});
		t.after(() => client.close());
		for await (const { length } of client.follow('carrier.scans', {
			after: undefined,
			count: 128,
		})) {
			assert.ok(length <= 32, `${length} MiB are more than half of max_pending`);
			if (length > 0) break;
		}
	});

	test('the log names a wrong token, a missing stream, and a stream that deletes on delivery', async () => {
		await using server = await open();
		using site = new Site(server);
		const cases = [
			[{ token: 'wrong' }, /stalled.*Authorization Violation/],
			[{ streams: {} }, /stalled.*No single stream of NATS stores 'parcels.tracking.v1.moved'/],
			[{ streams: {} }, /stalled.*No single stream of NATS stores 'carrier.scans'/],
			[
				{ streams: { C: { subjects: ['carrier.>'], retention: 'interest' } } },
				/has the retention 'interest'/,
			],
		] satisfies [Parameters<NatsServer['broker']>[0], RegExp][];
		for (const [options, expected] of cases) {
			await using fleet = await site.run({ broker: server.broker(options) });
			await fleet.client(Tracking).scan({ parcel: 'a', step: 0 });
			await until(() => site.logged(expected).length > 0);
		}
	});
});
