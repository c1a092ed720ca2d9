import assert from 'node:assert/strict';
import { on } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { app, contract, service } from 'flotilla';
import { type Address, type RunOptions, run, staticRegistry } from 'flotilla/run';
import { openTestGateway } from '../../../packages/gateway/src/testing-gateway.ts';
import { ReflectingClient } from './testing-grpc.ts';

const HEALTH = 'grpc.health.v1.Health';

/** Returns a function that waits for the next status. */
function watch(client: ReflectingClient, service: string): () => Promise<string> {
	const statuses = on(client.stream(`${HEALTH}/Watch`, { service }), 'data');
	return async () => (await statuses.next()).value?.[0].status;
}

test('watchers are limited, and learn that the gateway closes', async () => {
	await using own = await openTestGateway({ grpc: true, limits: { connectionsPerAddress: 2 } });
	using client = await ReflectingClient.open(own.gateway.url, [HEALTH]);
	const next = watch(client, '');
	assert.equal(await next(), 'SERVING');
	assert.equal(await watch(client, 'nothing')(), 'SERVICE_UNKNOWN');
	await assert.rejects(watch(client, '')(), { code: 8 });
	await own.gateway.close();
	assert.equal(await next(), 'NOT_SERVING');
	await assert.rejects(next(), { code: 14 });
});

test('checks share one look at the databases a second', async (t) => {
	await using own = await openTestGateway({ grpc: true });
	using client = await ReflectingClient.open(own.gateway.url, [HEALTH]);
	const { clock, disk } = own.fleet.host;
	const nowMs = clock.monotonicMs();
	t.mock.method(clock, 'monotonicMs', () => nowMs);
	const { mock } = t.mock.method(disk, 'open');
	for (let count = 0; count < 3; count++) await client.call(`${HEALTH}/Check`, { service: '' });
	assert.equal(mock.callCount(), 1);
});

test('a service whose process has ended is not serving, while the others are', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = opened.adopt(await mkdtemp(join(tmpdir(), 'health-')), (path) =>
		rm(path, { recursive: true }),
	);
	const sounding = (name: string) =>
		service(contract(name, { version: 1, queries: { sound: { auth: 'public' } } }), () => ({
			queries: { sound: () => {} },
		}));
	const band = app('band', [sounding('bell'), sounding('horn')]);
	const token = 'the-token-of-this-test-0123456789abcdef';
	const start = async (serve: string[], transport: RunOptions['transport']) =>
		opened.use(
			await run(band, {
				dataDir: join(directory, `of-${serve}`),
				serve,
				logLevel: 'error',
				transport: { token, registry: staticRegistry({}), ...transport },
			}),
		);
	const listen = { host: '127.0.0.1', port: 0 };
	const [bell, horn] = [await start(['bell'], { listen }), await start(['horn'], { listen })];
	const registry = staticRegistry({
		bell: [bell.address as Address],
		horn: [horn.address as Address],
	});
	const server = opened.use(
		await gateway(await start([], { registry }), { port: 0, docs: false, grpc: true }),
	);
	using client = await ReflectingClient.open(server.url, [HEALTH]);
	const next = watch(client, 'bell.v1.Bell');
	while ((await next()) !== 'SERVING');
	await bell.close();
	assert.equal(await next(), 'NOT_SERVING');
	assert.deepEqual(await client.call(`${HEALTH}/Check`, { service: 'horn.v1.Horn' }), {
		status: 'SERVING',
	});
});
