import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { mkdtemp, mkdtempDisposable, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { advancing } from '../call/testing-advancing.ts';
import { ManualClock } from '../call/testing-manual-clock.ts';
import { contract } from '../contract/contract.ts';
import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { type Endpoint, staticRegistry } from '../host/registry.ts';
import { nodeHost } from '../node/node-host.ts';
import { app } from '../service/app.ts';
import { type FeatureFactory, feature } from '../service/feature.ts';
import { service } from '../service/service.ts';
import { listenRaw, rawToken } from '../transport/testing-raw-peer.ts';
import { run } from './run.ts';

/** A counter in each instance, which every other instance can read. */
const counter = feature({
	name: 'counter',
	create({ peers }) {
		let count = 0;
		return {
			handlers: { counter: () => Uint8Array.of(count) },
			environmentOf: ({ contract: { name } }) => ({
				counter: {
					add: () => void count++,
					of: async (instance: string) => {
						const [other = 0] = await peers.request({ service: name, instance }, 'counter', '');
						return other;
					},
				},
			}),
		};
	},
});

const Clicks = contract('clicks', {
	version: 1,
	queries: { of: { input: z.object({ instance: z.string() }), output: z.int() } },
	commands: { click: { idempotent: true } },
});

const clicks = service(Clicks, { uses: [counter] }, ({ counter }) => ({
	queries: { of: ({ instance }) => counter.of(instance) },
	commands: { click: () => counter.add() },
}));

test('a feature brings members of the environment and responds to other instances', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'features-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const clicksAt: Endpoint[] = [];
	const open = async (instance: string) => {
		const fleet = await run(app('tested', [clicks]), {
			dataDir: join(directory, instance),
			logLevel: 'error',
			transport: {
				registry: { instancesOf: () => clicksAt },
				listen: { host: '127.0.0.1', port: 0 },
				instance,
				token: rawToken,
			},
		});
		clicksAt.push(fleet.address as Endpoint);
		return opened.use(fleet).client(Clicks);
	};
	const [first, second] = [await open('a'), await open('b')];
	await first.click();
	await first.click();
	await second.click();
	assert.deepEqual([await first.of({ instance: 'a' }), await first.of({ instance: 'b' })], [2, 1]);
	assert.deepEqual(
		[await second.of({ instance: 'a' }), await second.of({ instance: 'b' })],
		[2, 1],
	);
});

test('features surround the calls that are served here, the first one outermost', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'features-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const Id = z.object({ id: z.string() });
	const Notes = contract('notes', {
		version: 1,
		queries: { read: { input: Id, output: z.string() } },
		commands: { write: { input: Id, output: z.string() } },
	});
	const seen: string[] = [];
	const notes = service(Notes, { migrations: [] }, ({ tx }) => ({
		queries: { read: ({ id }) => `note ${id}` },
		commands: { write: ({ id }) => tx(() => `wrote ${id}, call ${seen.push(id)}`) },
	}));
	const audit: FeatureFactory = () => ({
		middleware: async ({ operation, input }, next) => {
			const { id } = input as { readonly id: string };
			if (id === 'secret') throw new FlotillaError('FLOTILLA_FORBIDDEN', 'It is a secret.');
			if (id === 'forgotten') return 'nothing';
			seen.push(`${operation.address} ${id}`);
			return next();
		},
	});
	const cache: FeatureFactory = () => ({
		middleware: async (_call, next) => `${await next()}, and ${await next()}`,
	});
	const tested = app('tested', [notes], {
		features: [
			feature({ name: 'audit', create: audit }),
			feature({ name: 'cache', create: cache }),
		],
	});
	const fleet = opened.use(await run(tested, { dataDir: directory, logLevel: 'error' }));
	const { read, write } = fleet.client(Notes);
	assert.equal(await read({ id: 'a' }), 'note a, and note a');
	assert.equal(await write({ id: 'b' }), 'wrote b, call 3', 'as it was committed');
	assert.deepEqual(seen, ['notes@1/read a', 'notes@1/write b', 'b']);
	const rejection = { code: 'FLOTILLA_FORBIDDEN', effect: 'none', message: /It is a secret/ };
	await assert.rejects(write({ id: 'secret' }), rejection);
	await assert.rejects(write({ id: 'forgotten' }), { code: 'FLOTILLA_HANDLER_FAILED' });

	await fleet.close();
	await assert.rejects(run(tested, { dataDir: directory, middleware: [] as never }), {
		code: 'FLOTILLA_CONFIGURATION',
	});
	await using hooked = await run(tested, {
		dataDir: directory,
		logLevel: 'error',
		middleware: async (_call, next) => `(${await next()})`,
	});
	assert.equal(await hooked.client(Notes).read({ id: 'a' }), '(note a, and note a)');
});

test('`enterWith` in `middleware` reaches the handler, and not its caller', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'features-'));
	const tenants = new AsyncLocalStorage<string | undefined>();
	const Tenants = contract('tenants', { version: 1, queries: { mine: { output: z.string() } } });
	const mine = () => tenants.getStore() ?? 'none';
	await using fleet = await run(app('tested', [service(Tenants, () => ({ queries: { mine } }))]), {
		dataDir: data.path,
		logLevel: 'error',
		middleware: ({ principal }, next) => {
			if (principal !== undefined) tenants.enterWith(principal.tenant);
			return next();
		},
	});
	const principal = { issuer: 'test', subject: 'ada', tenant: 'acme', scopes: [] };
	const calls = [fleet.client(Tenants, { principal }).mine(), fleet.client(Tenants).mine()];
	assert.deepEqual([...(await Promise.all(calls)), mine()], ['acme', 'none', 'none']);
});

test('an instance keeps its name over restarts', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'features-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const names: string[] = [];
	const named: FeatureFactory = ({ peers }) => {
		names.push(peers.instance);
		return {};
	};
	for (const dataDir of ['one', 'one', 'two']) {
		const options = { dataDir: join(directory, dataDir), logLevel: 'error' } as const;
		await (
			await run(
				app('tested', [clicks], { features: [feature({ name: 'named', create: named })] }),
				options,
			)
		).close();
	}
	assert.match(names[0] ?? '', /^tested-/);
	assert.equal(names[1], names[0]);
	assert.notEqual(names[2], names[0]);
});

test('an app whose address is taken leaves no timer behind', async () => {
	await using opened = new AsyncDisposableStack();
	const directory = await mkdtemp(join(tmpdir(), 'features-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const clock = new ManualClock();
	const { host, port } = await listenRaw(opened);
	const starting = run(app('tested', [clicks]), {
		dataDir: join(directory, 'data'),
		host: { ...nodeHost(), clock, logs: { write: () => {}, flush: async () => {} } },
		transport: { registry: staticRegistry({}), listen: { host, port }, token: rawToken },
	});
	await assert.rejects(advancing(clock, starting), (error) =>
		isFlotillaError(error, 'FLOTILLA_ADDRESS_IN_USE'),
	);
	assert.equal(clock.timers, 0);
});
