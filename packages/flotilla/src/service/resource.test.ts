import assert from 'node:assert/strict';
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { checkServices, run } from '../run/run.ts';
import type { RunOptions } from '../run/run-options.ts';
import { resourceDouble } from '../testing/resource-double.ts';
import { type App, app } from './app.ts';
import { resource } from './resource.ts';
import { service } from './service.ts';

const root = mkdtempDisposableSync(join(tmpdir(), 'resource-'));
after(() => root.remove());
let runs = 0;

const settings = { store: { url: 'store://one' } };

function start(one: App, options: Partial<RunOptions> = { settings }) {
	return run(one, { dataDir: join(root.path, String(++runs)), logLevel: 'error', ...options });
}

class Client {
	readonly #url: string;

	constructor(url: string) {
		this.#url = url;
	}

	get(key: string): Promise<string>;
	get(key: string, callback: (value: string) => void): void;
	async get(key: string): Promise<string> {
		return `${this.#url}/${key}`;
	}

	size(): number {
		return 0;
	}
}

const Reader = contract('reader', { version: 1, queries: { read: { output: z.string() } } });
const Other = contract('other', { version: 1, queries: { read: { output: z.string() } } });

function setUp(close: () => unknown = () => {}) {
	const log: string[] = [];
	const store = resource('store', {
		settings: z.object({ url: z.string() }),
		async open({ url }) {
			log.push('open');
			return new Client(url);
		},
		close: (client) => log.push(`close ${client.size()}`) && close(),
		idempotent: ['get'],
	});
	const reader = service(Reader, { uses: [store] }, ({ store }) => ({
		queries: { read: () => store.get('a') },
		start: async () => void log.push(await store.get('start')),
		stop: async () => void log.push(await store.get('stop')),
	}));
	return { log, store, reader };
}

test('a resource opens once before its services start, and closes after they have stopped', async () => {
	const { log, store, reader } = setUp();
	const other = service(Other, { uses: [store] }, ({ store }) => {
		// @ts-expect-error Only methods that return a promise belong to a resource.
		store.size;
		return { queries: { read: () => store.get('b') } };
	});
	const fleet = await start(app('test', [reader, other]));
	assert.equal(await fleet.client(Reader).read(), 'store://one/a');
	assert.equal(await fleet.client(Other).read(), 'store://one/b');
	await fleet.close();
	assert.deepEqual(log, ['open', 'store://one/start', 'store://one/stop', 'close 0']);
});

test('a process that only checks the app, or does not run the service, opens nothing', async () => {
	const { log, reader } = setUp();
	const other = service(Other, () => ({ queries: { read: () => '' } }));
	await checkServices(app('test', [reader]), { dataDir: join(root.path, 'check'), settings });
	await (await start(app('test', [reader, other]), { serve: ['other'] })).close();
	assert.deepEqual(log, []);
});

test('missing settings name their variable, and nothing opens', async () => {
	const { log, reader } = setUp();
	await assert.rejects(start(app('test', [reader]), {}), /STORE_URL: /);
	assert.deepEqual(log, []);
});

test('a resource that cannot open fails the start, and the earlier ones close', async () => {
	const { log, store } = setUp();
	const broken = resource('broken', {
		open: (): Client => assert.fail('no route'),
		close: () => log.push('wrong'),
	});
	const other = service(Other, { uses: [store, broken] }, () => ({ queries: { read: () => '' } }));
	await assert.rejects(start(app('test', [other])), /'broken' cannot be opened: .*no route/);
	assert.deepEqual(log, ['open', 'close 0']);
});

test('a resource that fails to close, or never does, lets its process end', async () => {
	for (const close of [() => assert.fail('broken'), () => new Promise(() => {})]) {
		const { log, reader } = setUp(close);
		await (await start(app('test', [reader]), { settings, limits: { drainMs: 100 } })).close();
		assert.equal(log.at(-1), 'close 0');
	}
});

test('a call before the start is rejected', async () => {
	const { store } = setUp();
	let early: Promise<unknown> | undefined;
	const other = service(Other, { uses: [store] }, ({ store }) => {
		early = assert.rejects(store.get('a'), /'store' is not open, so 'get' was not called/);
		return { queries: { read: () => '' } };
	});
	await (await start(app('test', [other]))).close();
	assert.ok(early);
	await early;
});

test('a double takes the place of the real form, with or without its settings', async () => {
	for (const options of [{}, { settings }]) {
		const { log, store, reader } = setUp();
		const fake = resourceDouble(store, { get: (key) => key.toUpperCase() });
		await using fleet = await start(app('test', [reader, fake]), options);
		assert.equal(await fleet.client(Reader).read(), 'A');
		assert.deepEqual(fake.calls.get, [['start'], ['a']]);
		assert.deepEqual(log, ['START']);
	}
});

test('a double may return a literal, a part of a result, or nothing', () => {
	const queue = resource('queue', {
		open: () => ({
			add: async () => ({ state: 'new' as 'new' | 'old', id: 1 }),
			clear: async () => undefined,
		}),
		close() {},
	});
	const fake = resourceDouble(queue, { add: () => ({ state: 'old' }), clear: () => {} });
	assert.deepEqual(fake.calls, { add: [], clear: [] });
});

test('a method that a double lacks is named', async () => {
	const { store, reader } = setUp();
	// @ts-expect-error The result has the wrong type.
	resourceDouble(store, { get: () => 1 });
	await assert.rejects(start(app('test', [reader, resourceDouble(store, {})])), {
		code: 'FLOTILLA_DOUBLE_INCOMPLETE',
		message: /'store' does not implement 'get'/,
	});
});

test('mistakes in a declaration are rejected', async () => {
	const { store, reader } = setUp();
	const real = { open: () => ({}), close() {} };
	const using = (name: string, more = {}) =>
		service(Other, { uses: [resource(name, { ...real, ...more })] }, () => ({
			queries: { read: () => '' },
		}));
	// @ts-expect-error The client has no such method.
	resource('store', { open: () => new Client(''), close() {}, idempotent: ['set'] });
	assert.throws(() => resource('my-store', real), /name 'my-store' must be/);
	assert.throws(() => resource('store', { open: real.open } as never), /needs the functions/);
	assert.throws(() => using('store', { setings: 1 }), /Did you mean 'settings'/);
	assert.throws(() => resourceDouble(store, { get: 1 } as never), /an object of functions/);
	assert.throws(() => app('test', [reader, store]), /Put it in `uses`/);
	assert.throws(
		() => app('test', [resourceDouble(store, {}), resourceDouble(store, {})]),
		/two doubles/,
	);
	assert.throws(() => app('test', [reader, using('store')]), /two different features/);
	assert.throws(
		() => app('test', [using('other', { settings: z.object({}) })]),
		/share its settings/,
	);
	await assert.rejects(start(app('test', [using('log')]), {}), /already has it/);
	await assert.rejects(start(app('test', [using('locks')]), {}), /built-in feature/);
	await assert.rejects(
		start(app('test', [using('empty', { open() {} })]), {}),
		/return its client/,
	);
});
