import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../../contract/contract.ts';
import type { BrokerClient } from '../../host/broker.ts';
import type { Endpoint } from '../../host/registry.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import { service } from '../../service/service.ts';
import { inboundConnector } from './inbound.ts';
import { outboundConnector } from './outbound.ts';

const event = { data: z.object({ id: z.string() }), key: 'id' };
const Orders = contract('orders', {
	version: 1,
	events: { placed: event, viewed: { ...event, reach: 'every instance' } },
});

test('connectors reject a malformed topic, and events that are in no log', () => {
	const cases = [
		['a b', 'placed', /has the topic 'a b'/],
		['shop', 'viewed', /'viewed', which is not stored/],
		['shop', 'plaecd' as never, /'plaecd', which the contract lacks/],
	] as const;
	for (const [topic, name, expected] of cases) {
		assert.throws(
			() => outboundConnector('out', { topic, from: { Orders }, events: { Orders: [name] } }),
			expected,
		);
		assert.throws(() => inboundConnector(Orders, { topic, types: { type: name } }), expected);
	}
});

const User = z.object({ id: z.string(), email: z.string().optional() });
const Users = contract('users', {
	version: 1,
	commands: { join: { input: User } },
	events: {
		joined: { data: User, key: 'id', personal: { of: 'id', fields: ['email'] } },
		left: { ...event, erases: true },
	},
});
const users = service(Users, { migrations: [] }, ({ tx }) => ({
	commands: { join: (user) => tx((t) => t.emit.joined(user)) },
}));

for (const older of ['emitter', 'outbound']) {
	test(`personal fields never reach a broker, even if the ${older} is of an older release`, async () => {
		await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-'));
		const known =
			older === 'outbound' ? contract('users', { version: 1, events: { joined: event } }) : Users;
		const out = outboundConnector('out', {
			topic: 'users',
			from: { known },
			events: { known: ['joined'] },
		});
		const published = Promise.withResolvers<string>();
		const client: Omit<BrokerClient, 'follow'> = {
			publish: async (_, { json }) => published.resolve(json),
			close: async () => {},
		};
		let endpoints: readonly Endpoint[] = [];
		const start = async (name: string, services: Parameters<typeof app>[1]) => {
			const fleet = await run(app('shop', services), {
				dataDir: join(directory.path, name),
				serve: [name],
				logLevel: 'error',
				broker: { open: () => client as BrokerClient },
				transport: {
					listen: { host: '127.0.0.1', port: 0 },
					registry: { instancesOf: () => endpoints },
					token: 'the token of this test',
				},
			});
			endpoints = [...endpoints, fleet.address as Endpoint];
			await fleet.ready();
			return fleet;
		};
		await using emitter = await start('users', older === 'emitter' ? [users] : [users, out]);
		await using _ = await start('out', [users, out]);
		await emitter.client(Users).join({ id: '7', email: 'ada@example.com' });
		assert.deepEqual(JSON.parse(await published.promise).data, { id: '7' });
	});
}

test('a renamed personal field never reaches a broker under its old name', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'flotilla-'));
	const Renamed = contract('users', {
		version: 1,
		events: {
			joined: {
				data: z.object({ id: z.string(), mail: z.string().optional() }),
				key: 'id',
				personal: { of: 'id', fields: ['mail'] },
				from: (old) => ({ ...old, mail: old.email }),
			},
		},
	});
	const out = outboundConnector('out', {
		topic: 'users',
		from: { Renamed },
		events: { Renamed: ['joined'] },
	});
	const published = Promise.withResolvers<string>();
	const client: Omit<BrokerClient, 'follow'> = {
		publish: async (_, { json }) => published.resolve(json),
		close: async () => {},
	};
	const transport = { listen: { host: '127.0.0.1', port: 0 }, token: 'the token of this test' };
	let endpoints: readonly Endpoint[] = [];
	await using emitter = await run(app('shop', [users]), {
		dataDir: join(directory.path, 'users'),
		logLevel: 'error',
		transport: { ...transport, registry: { instancesOf: () => endpoints } },
	});
	await using relaying = await run(app('shop', [out], { external: [Renamed] }), {
		dataDir: join(directory.path, 'out'),
		logLevel: 'error',
		broker: { open: () => client as BrokerClient },
		transport: { ...transport, registry: { instancesOf: () => [emitter.address as Endpoint] } },
	});
	endpoints = [relaying.address as Endpoint];
	await relaying.ready();
	await emitter.client(Users).join({ id: '7', email: 'ada@example.com' });
	const { data, flotillaschema } = JSON.parse(await published.promise);
	assert.deepEqual([data, flotillaschema], [{ id: '7' }, 2]);
});
