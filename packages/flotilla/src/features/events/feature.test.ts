import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { advancing } from '../../call/testing-advancing.ts';
import { ManualClock } from '../../call/testing-manual-clock.ts';
import { contract } from '../../contract/contract.ts';
import { staticRegistry } from '../../host/registry.ts';
import { defaultLimits } from '../../limits.ts';
import { nodeHost } from '../../node/node-host.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import { service } from '../../service/service.ts';
import { frameKind } from '../../transport/frame.ts';
import { enterRaw, listenRaw, rawToken } from '../../transport/testing-raw-peer.ts';

const Orders = contract('orders', {
	version: 1,
	commands: { place: {} },
	events: { placed: { data: z.object({ id: z.string() }), key: 'id' } },
});
const orders = service(Orders, { migrations: [] }, ({ tx }) => ({
	commands: { place: () => tx((t) => t.emit.placed({ id: 'o1' })) },
}));

test('an unresponsive subscriber delays the shutdown of an emitter only for a limited time', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'transport-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const clock = new ManualClock();
	const mail = await listenRaw(opened);
	const fleet = await advancing(
		clock,
		run(app('tested', [orders]), {
			dataDir: join(directory, 'data'),
			host: { ...nodeHost(), clock, logs: { write: () => {}, flush: async () => {} } },
			transport: {
				registry: staticRegistry({ mail: [mail] }),
				listen: { host: '127.0.0.1', port: 0 },
				token: rawToken,
			},
		}),
	);
	const subscriber = opened.use(
		await advancing(clock, enterRaw(fleet.address as { port: number }, 'mail@1', 'orders@1')),
	);
	const subscription = { subscriber: 'mail', version: 1, emitter: 'orders@1' };
	const events = ['orders@1/placed'];
	subscriber.send([frameKind.request, 1, { ...subscription, events }, 'subscribe']);
	assert.equal((await advancing(clock, subscriber.next()))?.kind, frameKind.reply);
	await advancing(clock, fleet.client(Orders).place());
	const asked = await advancing(clock, mail.admit('mail'), 1);
	while ((await advancing(clock, asked.next(), 1))?.kind !== frameKind.request);
	// The instance replies to pings, so its connection stays open, but it does not respond to requests.
	const beat = setInterval(() => asked.send([frameKind.pong, 0, '']), 1);
	opened.defer(() => clearInterval(beat));
	const startMs = clock.monotonicMs();
	await advancing(clock, fleet.close(), 10);
	const tookMs = clock.monotonicMs() - startMs;
	assert.ok(
		tookMs >= defaultLimits.drainMs && tookMs < defaultLimits.drainMs * 1.5,
		`${tookMs} ms`,
	);
});

test('a subscription to a service that does not run here, or in another version, is rejected', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'messaging-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const fleet = opened.use(
		await run(app('tested', [orders]), {
			dataDir: join(directory, 'data'),
			logLevel: 'error',
			transport: {
				registry: staticRegistry({}),
				listen: { host: '127.0.0.1', port: 0 },
				token: rawToken,
			},
		}),
	);
	const peer = opened.use(await enterRaw(fleet.address as { port: number }, 'mail@1', 'orders@1'));
	const subscription = { subscriber: 'mail', version: 1, events: [] };
	for (const emitter of ['orders@2', 'orders', 'orders@1x', 'orders@', '', 'stock@1']) {
		peer.send([frameKind.request, 1, { ...subscription, emitter }, 'subscribe']);
		const { kind, body } = (await peer.next()) ?? {};
		assert.equal(kind, frameKind.error, emitter);
		assert.match(body ?? '', /FLOTILLA_UNAVAILABLE/);
	}
	for (const [handler, message] of [
		['subscribe', { ...subscription, emitter: 'orders@1', events: 'e' }],
		['event', { event: 'orders@1/placed', subscriber: 'orders', data: 1 }],
	] as const) {
		peer.send([frameKind.request, 1, message, handler]);
		assert.match((await peer.next())?.body ?? '', /FLOTILLA_FRAME_MALFORMED/);
	}
});

test('an instance forges neither the events nor the subscriptions of a service that it does not run', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'messaging-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const delivered: string[] = [];
	const Mail = contract('mail', { version: 1 });
	const mail = service(Mail, { needs: { orders: Orders }, migrations: [] }, () => ({
		on: { orders: { placed: ({ id }) => void delivered.push(id) } },
	}));
	const fleet = opened.use(
		await run(app('tested', [orders, mail]), {
			dataDir: join(directory, 'data'),
			logLevel: 'error',
			transport: {
				registry: staticRegistry({}),
				listen: { host: '127.0.0.1', port: 0 },
				token: rawToken,
			},
		}),
	);
	const event = {
		subscriber: 'mail',
		id: 'e1',
		event: 'orders@1/placed',
		orderingKey: 'o1',
		emittedAtMs: 0,
		context: {},
		data: { id: 'forged' },
	};
	const subscription = { subscriber: 'mail', version: 1, emitter: 'orders@1', events: [] };
	const address = fleet.address as { port: number };
	const forger = opened.use(await enterRaw(address, 'stock@1'));
	forger.send([frameKind.request, 1, event, 'event']);
	assert.match((await forger.next())?.body ?? '', /FLOTILLA_FORBIDDEN/);
	forger.send([frameKind.request, 2, subscription, 'subscribe']);
	assert.match((await forger.next())?.body ?? '', /FLOTILLA_FORBIDDEN/);
	assert.deepEqual(delivered, []);
	const emitter = opened.use(await enterRaw(address, 'orders@2'));
	emitter.send([frameKind.request, 1, { ...event, data: { id: 'real' } }, 'event']);
	assert.equal((await emitter.next())?.kind, frameKind.reply);
	assert.deepEqual(delivered, ['real']);
});
