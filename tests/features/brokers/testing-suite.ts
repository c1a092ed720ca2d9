import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { postgres } from '@flotilla/postgres';
import { type App, app } from 'flotilla';
import { inboundConnector } from 'flotilla/connectors';
import parcels from '../../simulation/platform/parcels/app.ts';
import { Carrier, scanned, Tracking } from '../../simulation/platform/parcels/contracts.ts';
import { messages, PARCELS, Site, scans, type TestServer, until } from './testing-site.ts';

const url = process.env.FLOTILLA_POSTGRES_URL;

type Open = () => Promise<TestServer>;

/** Adds the tests that every broker must pass. */
export function brokerTests(open: Open): void {
	outageTests(open);
	deliveryTests(open);
	failedMessageTests(open);
	tenantTests(open);
}

/** The app of the parcels, whose inbound connector has the option `tenants`. */
function trusting(tenants: readonly string[] | 'all' | 'ignored'): App {
	const types = { 'com.carrier.scanned': 'scanned' } as const;
	const inbound = inboundConnector(Carrier, { topic: 'carrier.scans', types, tenants });
	return app(parcels.name, [inbound, ...parcels.services.slice(1)]);
}

function tenantTests(open: Open): void {
	const ofTenant = (flotillatenant: unknown) => ({ ...scanned('a', 0), flotillatenant });
	const failures = /a message of a connector failed/;

	test('a message has the tenant of its event, and keeps it through an inbound connector that trusts it', async () => {
		await using server = await open();
		using site = new Site(server);
		await using fleet = await site.run({}, 'data', trusting(['acme', 'glöbex']));
		const principal = { issuer: 'test', subject: 'ada', tenant: 'initech', scopes: [] };
		await fleet.client(Tracking, { principal }).scan({ parcel: 'a', step: 0 });
		// They have the same id, and only the second of acme is a duplicate.
		await server.publish(['acme', 'acme', 'initech', 7, 'glöbex', undefined].map(ofTenant));
		const relayed = await server.relayed(4);
		assert.deepEqual(relayed.map((one) => `${one.subject} ${one.flotillatenant}`).sort(), [
			'a acme',
			'a glöbex',
			'a initech',
			'a undefined',
		]);
		assert.equal(site.logged(failures).length, 2);
	});

	test('a message with a tenant waits for an operator, until its inbound connector says what to do with tenants', async () => {
		await using server = await open();
		using site = new Site(server);
		await server.publish([ofTenant('acme')]);
		{
			await using fleet = await site.run();
			await until(() => site.logged(failures).length === 1);
			assert.deepEqual(await fleet.client(Tracking).scans(), []);
		}
		await using _ = await site.run({}, 'data', trusting('ignored'));
		await server.publish([{ ...scanned('a', 1), flotillatenant: 'acme' }]);
		const [event] = await server.relayed(1);
		assert.deepEqual([event?.data.step, event?.flotillatenant], [1, undefined]);
	});
}

function outageTests(open: Open): void {
	test('events wait for a server that is silent for 30 s, and no key fails', async () => {
		await using server = await open();
		using site = new Site(server);
		await using fleet = await site.run();
		await server.publish(messages(0, 1));
		await site.assertPassed(fleet, 1);
		server.signal('SIGSTOP');
		// The length of the fault: beyond every timeout of the client.
		const outage = setTimeout(30_000);
		for (const scan of scans(1, 10)) await fleet.client(Tracking).scan(scan);
		await outage;
		server.signal('SIGCONT');
		await server.publish(messages(10, 12));
		await site.assertPassed(fleet, 12);
		assert.deepEqual(site.logged(/an event failed/), []);
		assert.equal(site.logged(/no longer stalled.*partners/).length > 0, true);
	});

	test('a server that is killed under load loses and repeats nothing, and an app starts without it', async () => {
		await using server = await open();
		using site = new Site(server);
		await server.kill();
		await using fleet = await site.run();
		for (const from of [0, 50, 100]) {
			await server.start();
			await server.publish(messages(from, from + 50));
			await server.relayed(from * PARCELS.length + 1);
			await server.kill();
		}
		await server.start();
		await site.assertPassed(fleet, 150);
	});

	test('messages that the broker has dropped are reported once, and later ones take effect', async () => {
		await using server = await open();
		using site = new Site(server);
		await server.publish(messages(0, 1));
		{
			await using first = await site.run();
			await site.assertPassed(first, 1);
		}
		await server.publishAndDrop(messages(90, 92));
		await using fleet = await site.run();
		const reports = () => site.logged(/has dropped messages/).map(({ fields }) => fields.messages);
		await until(() => reports().length > 0);
		await server.publish(messages(1, 2));
		await site.assertPassed(fleet, 2);
		assert.deepEqual(reports(), [8]);
		const counter = fleet.telemetry.metrics.counter('flotilla.connector.dropped', '', {
			service: 'carrier',
		});
		assert.equal(counter.value, 8);
	});
}

function deliveryTests(open: Open): void {
	test('a chosen event leaves as a CloudEvent, in the trace of the message that caused it', async () => {
		await using server = await open();
		using site = new Site(server);
		const traces = ['1', '2'].map((digit) => `00-${digit.repeat(32)}-${digit.repeat(16)}-01`);
		await server.publish([{ ...scanned('a', 0), traceparent: traces[0] }]);
		const attributes = {
			specversion: '1.0',
			id: '1',
			source: '/c',
			type: 'com.carrier.scanned',
			traceparent: `${traces[1]}`,
		};
		await server.publish([{ parcel: 'a', step: 1 }], attributes);
		await using _ = await site.run();
		for (const [step, message] of (await server.relayed(2)).entries()) {
			const { id, time, traceparent, ...rest } = message;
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
		}
		assert.equal(site.logged(/connected to the broker.*fsync/).length > 0, true);
	});

	test('messages that the server delivers again take effect once', async () => {
		await using server = await open();
		using site = new Site(server);
		await server.publish([...messages(0, 5), ...messages(0, 5)]);
		{
			await using first = await site.run();
			await site.assertPassed(first, 5);
		}
		const client = server.broker().open(() => {});
		const follow = client.follow.bind(client);
		client.follow = (topic, { count }) => follow(topic, { after: undefined, count });
		await server.publish(messages(5, 6));
		await using fleet = await site.run({ broker: { open: () => client } });
		await site.assertPassed(fleet, 6);
	});

	test('two instances keep the order, also while they are replaced', {
		skip: !url && 'needs PostgreSQL',
	}, async () => {
		await using server = await open();
		using site = new Site(server);
		const start = (name: string) =>
			site.run({ databases: postgres({ url: `${url}`, prefix: `pair_${process.pid}_` }) }, name);
		await using first = await start('first');
		await using second = await start('second');
		await server.publish(messages(0, 60));
		await server.relayed(1);
		await first.close();
		await using third = await start('third');
		await server.publish(messages(60, 80));
		await second.close();
		await site.assertPassed(third, 80);
		assert.deepEqual(site.logged(/has dropped messages/), []);
	});
}

function failedMessageTests(open: Open): void {
	for (const isShared of [false, true]) {
		const where = isShared ? 'on PostgreSQL' : 'on SQLite';
		test(`poison messages stop no inbound connector ${where}`, {
			skip: isShared && !url && 'needs PostgreSQL',
		}, async () => {
			await using server = await open();
			using site = new Site(server);
			const keys = ['\0', '\ud800', 'k'.repeat(256)].map((key) => scanned(key, 0));
			const poison = [
				'',
				'\0{',
				'null',
				{ ...scanned('a', 0), id: 7 },
				scanned('a', 'first'),
				...keys,
			];
			await server.publish([...poison, { ...scanned('a', 9), type: 'other' }, ...messages(0, 2)]);
			const prefix = `poison_${process.pid}_`;
			await using fleet = await site.run(
				isShared ? { databases: postgres({ url: `${url}`, prefix }) } : {},
			);
			await site.assertPassed(fleet, 2);
			assert.equal(site.logged(/a message of a connector failed/).length, poison.length);
		});
	}

	test('an event that is too large for the broker parks only its own key', async () => {
		await using server = await open();
		using site = new Site(server);
		await using fleet = await site.run();
		for (const length of [20_000, 1_048_500, 1]) {
			await fleet.client(Tracking).scan({ parcel: `${length}`, step: 0, note: 'x'.repeat(length) });
		}
		await until(() => site.logged(/an event failed.*Raise max_/).length === 2);
		for (const size of [/20\d{3} bytes/, /1048\d{3} bytes/]) {
			assert.equal(
				site.logged(new RegExp(`will not be retried.*${size.source}.*the limit is \\d+`)).length,
				1,
			);
		}
		assert.equal((await server.relayed(1)).length, 1);
	});
}
