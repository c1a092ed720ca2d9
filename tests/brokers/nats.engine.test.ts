import assert from 'node:assert/strict';
import { once } from 'node:events';
import { cpSync, rmSync } from 'node:fs';
import { type AddressInfo, connect, createServer } from 'node:net';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import { headers } from '@nats-io/transport-node';
import type { Fleet } from 'flotilla/run';
import { scanned, Tracking } from '../simulation/parcels/contracts.ts';
import { Site, skip, until } from './testing-nats.ts';

const url = process.env.FLOTILLA_POSTGRES_URL;
const PARCELS = ['a', 'b', 'c', 'd'];

function scans(from: number, to: number) {
	const steps = Array.from({ length: to - from }, (_, index) => from + index);
	return steps.flatMap((step) => PARCELS.map((parcel) => ({ parcel, step })));
}

const messages = (from: number, to: number) =>
	scans(from, to).map(({ parcel, step }) => scanned(parcel, step));

/** Asserts that the first steps of all parcels took effect and reached the stream: each once, in order. */
async function assertPassed(site: Site, fleet: Fleet, steps: number): Promise<void> {
	type Scan = ReturnType<typeof scans>[number];
	const byParcel = (left: Scan, right: Scan) => left.parcel.localeCompare(right.parcel);
	const expected = scans(0, steps).sort(byParcel);
	const relayed = await site.relayed(expected.length);
	assert.deepEqual(relayed.map((one) => one.json<{ data: Scan }>().data).sort(byParcel), expected);
	assert.deepEqual(await fleet.client(Tracking).scans(), expected);
}

describe('NATS JetStream', { skip, concurrency: 3 }, () => {
	test('events wait for a server that is silent for 30 s, and no key fails', async () => {
		await using site = await new Site().start();
		await using fleet = await site.run();
		await site.publish(messages(0, 1));
		await assertPassed(site, fleet, 1);
		site.signal('SIGSTOP');
		// The length of the fault: beyond every timeout of the client.
		const outage = setTimeout(30_000);
		for (const scan of scans(1, 10)) await fleet.client(Tracking).scan(scan);
		await outage;
		site.signal('SIGCONT');
		await site.publish(messages(10, 12));
		await assertPassed(site, fleet, 12);
		assert.deepEqual(site.logged(/an event failed/), []);
		assert.equal(site.logged(/no longer stalled.*partners/).length > 0, true);
	});

	test('a chosen event leaves as a CloudEvent, in the trace of the message that caused it', async () => {
		await using site = await new Site().start();
		const traces = ['1', '2'].map((digit) => `00-${digit.repeat(32)}-${digit.repeat(16)}-01`);
		await site.publish([{ ...scanned('a', 0), traceparent: traces[0] }]);
		const binary = headers();
		const attributes = {
			specversion: '1.0',
			id: '1',
			source: '/c',
			type: 'com.carrier.scanned',
			traceparent: traces[1],
		};
		for (const [name, value] of Object.entries(attributes)) binary.set(`Ce-${name}`, `${value}`);
		await site.visit((manager) =>
			manager.jetstream().publish('carrier.scans', '{"parcel":"a","step":1}', { headers: binary }),
		);
		await using _ = await site.run();
		for (const [step, message] of (await site.relayed(2)).entries()) {
			const { id, time, traceparent, ...rest } = message.json<Record<string, string>>();
			assert.deepEqual(rest, {
				specversion: '1.0',
				source: '/parcels/tracking',
				type: 'tracking.v1.moved',
				datacontenttype: 'application/json',
				subject: 'a',
				partitionkey: 'a',
				flotillaschema: 1,
				data: { parcel: 'a', step },
			});
			assert.equal(new Date(`${time}`).toISOString(), time);
			assert.equal(traceparent?.slice(0, 35), traces[step]?.slice(0, 35));
			assert.equal(message.subject, 'parcels.tracking.v1.moved');
			assert.equal(message.header.get('Nats-Msg-Id'), `parcels/${id}`);
			assert.equal(message.header.get('Content-Type'), 'application/cloudevents+json');
		}
		assert.equal(site.logged(/connected to the broker.*before fsync/).length, 1);
	});

	test('a server that is killed under load loses and repeats nothing, and an app starts without it', async () => {
		await using site = await new Site().start();
		await site.kill();
		await using fleet = await site.run();
		for (const from of [0, 50, 100]) {
			await site.start();
			await site.publish(messages(from, from + 50));
			await site.relayed(from * PARCELS.length + 1);
			await site.kill();
		}
		await assertPassed(await site.start(), fleet, 150);
	});

	test('messages that the server delivers again take effect once', async () => {
		await using site = await new Site().start();
		await site.publish([...messages(0, 5), ...messages(0, 5)]);
		{
			await using first = await site.run();
			await assertPassed(site, first, 5);
		}
		const client = site.broker().open(() => {});
		const follow = client.follow.bind(client);
		client.follow = (topic, { count }) => follow(topic, { after: undefined, count });
		await site.publish(messages(5, 6));
		await using fleet = await site.run({ broker: { open: () => client } });
		await assertPassed(site, fleet, 6);
	});

	test('a delivery that is lost on its way is read again', async () => {
		await using site = await new Site().start();
		const doomed = new Set(['"a 1"', '"d 2"']);
		// Drops each of two deliveries once, as a route in a cluster may: one among others, and the last one.
		await using proxy = createServer((client) => {
			const server = connect(Number(site.port), '127.0.0.1').setEncoding('latin1');
			const filter = (frame: string) =>
				[...doomed].slice(0, 1).some((id) => frame.includes(id) && doomed.delete(id)) ? '' : frame;
			server.on('data', (text: string) =>
				client.write(text.replaceAll(/MSG carrier.*\r\n.*\r\n/g, filter), 'latin1'),
			);
			client
				.on('error', () => server.destroy())
				.pipe(server)
				.on('error', () => client.destroy());
		}).listen(0, '127.0.0.1');
		await once(proxy, 'listening');
		const servers = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
		await site.publish(messages(0, 2));
		await using fleet = await site.run({ broker: site.broker({ servers }) });
		await assertPassed(site, fleet, 2);
		await site.publish(messages(2, 3));
		await assertPassed(site, fleet, 3);
		assert.equal(doomed.size, 0);
	});

	test('an inbound connector skips nothing when its stream has lost its end, and gives the same numbers again', async () => {
		await using site = await new Site().start();
		const stream = join(site.directory, 'nats/jetstream/$G/streams/CARRIER');
		const synced = join(site.directory, 'synced');
		await site.publish(messages(0, 2));
		await site.kill();
		cpSync(stream, synced, { recursive: true });
		await (await site.start()).publish(messages(2, 4));
		{
			await using first = await site.run();
			await assertPassed(site, first, 4);
		}
		await site.kill();
		rmSync(stream, { recursive: true });
		cpSync(synced, stream, { recursive: true });
		await (await site.start()).publish(messages(4, 8));
		await using fleet = await site.run();
		await assertPassed(site, fleet, 8);
	});

	for (const isShared of [false, true]) {
		const where = isShared ? 'on PostgreSQL' : 'on SQLite';
		test(`poison messages stop no inbound connector ${where}`, {
			skip: isShared && !url && 'needs PostgreSQL',
		}, async () => {
			await using site = await new Site().start();
			const keys = ['\0', '\ud800', 'k'.repeat(256)].map((key) => scanned(key, 0));
			const poison = [
				'',
				'\0{',
				'null',
				{ ...scanned('a', 0), id: 7 },
				scanned('a', 'first'),
				...keys,
			];
			await site.publish([...poison, { ...scanned('a', 9), type: 'other' }, ...messages(0, 2)]);
			await site.visit(async (manager) => {
				const socket = connect(Number(site.port), '127.0.0.1').resume();
				// A header that the server stores and the client cannot parse.
				const head = 'NATS/1.0\r\nno name: x\r\n\r\n';
				socket.end(
					`CONNECT {"headers":true,"auth_token":"the token of the test"}\r\nHPUB carrier.scans ${head.length} ${head.length}\r\n${head}\r\n`,
				);
				await until(
					async () => (await manager.streams.info('CARRIER')).state.messages === poison.length + 10,
				);
			});
			const prefix = `nats_${process.pid}_`;
			await using fleet = await site.run(
				isShared ? { databases: postgres({ url: `${url}`, prefix }) } : {},
			);
			await assertPassed(site, fleet, 2);
			assert.equal(site.logged(/a message of a connector failed/).length, poison.length + 1);
		});
	}

	test('a backlog of large messages comes in batches that the server can buffer', async (t) => {
		await using site = await new Site().start();
		await site.publish(Array.from({ length: 33 }, () => 'x'.repeat(2 ** 20 - 100)));
		const client = site.broker().open(() => {});
		t.after(() => client.close());
		for await (const { length } of client.follow('carrier.scans', {
			after: undefined,
			count: 128,
		})) {
			assert.ok(length <= 32, `${length} MiB are more than half of max_pending`);
			if (length > 0) break;
		}
	});

	test('an event that is too large for the stream or the server parks only its own key', async () => {
		await using site = await new Site().start();
		await using fleet = await site.run();
		for (const length of [20_000, 1_048_500, 1]) {
			await fleet.client(Tracking).scan({ parcel: `${length}`, step: 0, note: 'x'.repeat(length) });
		}
		await until(() => site.logged(/an event failed.*Raise max_payload/).length === 2);
		for (const size of [/20\d{3} bytes/, /1048\d{3} bytes/]) {
			assert.equal(
				site.logged(new RegExp(`will not be retried.*${size.source}.*the limit is \\d+`)).length,
				1,
			);
		}
		assert.equal((await site.relayed(1)).length, 1);
	});

	test('the log names a wrong token, a missing stream, and a stream that deletes on delivery', async () => {
		await using site = await new Site().start();
		const cases = [
			[{ token: 'wrong' }, /stalled.*Authorization Violation/],
			[{ streams: {} }, /stalled.*No single stream of NATS stores 'parcels.tracking.v1.moved'/],
			[{ streams: {} }, /stalled.*No single stream of NATS stores 'carrier.scans'/],
			[
				{ streams: { C: { subjects: ['carrier.>'], retention: 'interest' } } },
				/has the retention 'interest'/,
			],
		] satisfies [Parameters<Site['broker']>[0], RegExp][];
		for (const [options, expected] of cases) {
			await using fleet = await site.run({ broker: site.broker(options) });
			await fleet.client(Tracking).scan({ parcel: 'a', step: 0 });
			await until(() => site.logged(expected).length > 0);
		}
	});
});
