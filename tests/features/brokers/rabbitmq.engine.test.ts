import assert from 'node:assert/strict';
import { after, before, describe, test } from 'node:test';
import type { RabbitmqOptions } from '@flotilla/rabbitmq';
import type { BrokerClient, BrokerMessage } from 'flotilla/engine';
import { Tracking } from '../../simulation/platform/parcels/contracts.ts';
import { INBOUND, RabbitmqServer, skip } from './testing-rabbitmq.ts';
import { Site, until } from './testing-site.ts';
import { brokerTests } from './testing-suite.ts';

/** Reads messages, and stops without asking for more, like a reader whose transaction fails. */
async function read(
	client: BrokerClient,
	count: number,
	after?: string,
): Promise<readonly BrokerMessage[]> {
	let messages: readonly BrokerMessage[] = [];
	await until(async () => {
		for await (messages of client.follow(INBOUND, { after, count })) break;
		return messages.length === count;
	});
	return messages;
}

const bodies = (messages: readonly BrokerMessage[]) =>
	messages.map(({ body }) => String(body)).join('');

describe('RabbitMQ', { skip }, () => {
	let shared: RabbitmqServer;
	before(() => {
		shared = new RabbitmqServer();
	});
	after(() => shared.remove());
	const clientOf = (opened: AsyncDisposableStack, options?: Partial<RabbitmqOptions>) =>
		opened.adopt(
			shared.broker(options).open(() => {}),
			(client) => client.close(),
		);

	brokerTests(() => shared.prepare());

	test('a reader that keeps failing uses up no deliveries, and its successor continues in order', async () => {
		await using server = await shared.prepare();
		await using opened = new AsyncDisposableStack();
		await server.publish([...'aabcd']);
		const [first, second] = [clientOf(opened, { prefetch: 3 }), clientOf(opened)];
		for (let attempt = 0; attempt < 25; attempt++)
			assert.equal(bodies(await read(first, 3)), 'aab');
		const cursor = (await read(first, 1))[0]?.cursor;
		const uncommitted = await read(first, 3, cursor);
		assert.equal(bodies(uncommitted), 'abc');
		const taken = await read(second, 4, cursor);
		assert.equal(bodies(taken), 'abcd');
		assert.equal(taken[0]?.cursor, uncommitted[0]?.cursor);
	});

	test('an event that a full queue rejects is not confirmed', async () => {
		await using _ = await shared.start();
		await using opened = new AsyncDisposableStack();
		const partners = {
			bindings: { parcels: ['#'] },
			arguments: { 'x-max-length': 1, 'x-overflow': 'reject-publish' },
		};
		const client = clientOf(opened, { queues: { partners } });
		const publish = () => client.publish('parcels', { id: '1', type: 'a', key: '', json: '{}' });
		await assert.rejects(until(publish), /did not confirm an event: message nacked/);
	});

	test('the log names a wrong password, a missing queue, exchange or binding, and another consumer', async () => {
		await using server = await shared.start();
		using site = new Site(server);
		const expect = async (options: Partial<RabbitmqOptions>, ...patterns: readonly RegExp[]) => {
			await using fleet = await site.run({ broker: server.broker(options) });
			await fleet.client(Tracking).scan({ parcel: 'a', step: 0 });
			await until(() => patterns.every((pattern) => site.logged(pattern).length > 0));
		};
		await expect({ url: server.url.replace(':guest', ':hunter2') }, /stalled.*403/);
		await expect(
			{ exchanges: [], queues: {} },
			/has no queue 'carrier.scans'/,
			/has no exchange 'parcels'/,
		);
		await expect(
			{ url: ['amqp://127.0.0.1:1', server.url], queues: { [INBOUND]: {} } },
			/No queue of RabbitMQ takes 'tracking.v1.moved'/,
		);
		await server.visit(async (channel) => {
			await channel.consume(INBOUND, () => {});
			await expect({}, /has another consumer/);
		});
		assert.deepEqual(site.logged(/hunter2/), []);
	});
});
