import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { Endpoint, Registry } from '../host/registry.ts';
import { nodeHost } from '../node/node-host.ts';
import type { Fleet } from '../run/fleet.ts';
import { run } from '../run/run.ts';
import { app } from '../service/app.ts';
import { type FeatureInstance, feature } from '../service/feature.ts';
import { service } from '../service/service.ts';
import { administer } from './administer.ts';
import { adminClient, allPages, connectAdmin } from './client.ts';
import { describeOperations, parseInput } from './command-line.ts';
import { type AdminOperation, adminContract } from './contract.ts';
import { ProcessesAdmin } from './process-contract.ts';
import { NotesAdmin, notes } from './testing-notes.ts';

const adminToken = 'a-secret-of-the-operators';
const noting = (name: string) =>
	service(contract(name, { version: 1 }), { migrations: [], uses: [notes] }, () => ({}));
const shop = app('shop', [noting('left'), noting('right')]);

/** Starts a process for each service, and a gateway. The operator knows only the address of the gateway. */
async function openFleet() {
	const opened = new AsyncDisposableStack();
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'admin-')));
	const listed = new Map<string, readonly Endpoint[]>();
	// Like DNS, it knows nothing before its first read.
	let isLoaded = false;
	const registry: Registry = {
		instancesOf: (name) => (isLoaded && listed.get(name)) || [],
		loaded: async () => {
			isLoaded = true;
		},
	};
	const start = async (name: string): Promise<Fleet> => {
		const serve = name === 'gateway' ? [] : [name];
		const listen = serve.length > 0 && { listen: { host: '127.0.0.1', port: 0 } };
		const transport = { registry, token: 'the token of the fleet', instance: name, ...listen };
		const fleet = opened.use(
			await run(shop, {
				dataDir: join(path, name),
				serve,
				transport,
				adminToken,
				logLevel: 'error',
			}),
		);
		if (fleet.address) listed.set(name, [fleet.address]);
		return fleet;
	};
	const [, right, gateway] = await Promise.all([start('left'), start('right'), start('gateway')]);
	const connection = connectAdmin({ url: gateway.operationsUrl ?? '', token: adminToken });
	const client = adminClient(NotesAdmin, connection);
	return {
		connection,
		client,
		right,
		start,
		listed,
		[Symbol.asyncDispose]: () => opened.disposeAsync(),
	};
}

test('one address pages through all services, also while they change, although its process lacks the feature', async () => {
	await using fleet = await openFleet();
	const { add, list } = fleet.client;
	await add({ text: 'b', times: 3 });
	const first = await list({}, { limit: 3 });
	assert.deepEqual(
		[first.items.map(({ service, text }) => `${service} ${text}`), first.hasMore],
		[['left b0', 'right b0', 'left b1'], true],
	);
	await add({ text: 'a' });
	await add({ text: 'c' }, { service: 'right' });
	const rest = await allPages((page) => list({}, page), { limit: 2, cursor: first.cursor });
	assert.deepEqual(
		rest.items.map(({ service, text }) => `${service} ${text}`),
		['right b1', 'left b2', 'right b2', 'right c'],
	);
	const processes = await adminClient(ProcessesAdmin, fleet.connection).list({});
	assert.deepEqual(
		processes.items.map(({ instance }) => instance),
		['gateway', 'left', 'right'],
	);
	assert.deepEqual(
		processes.items.flatMap(({ links }) => links),
		[],
		'operators add no links',
	);
});

test('an unreachable service is reported by name, and the cursor keeps its place', async () => {
	await using fleet = await openFleet();
	const { add, list } = fleet.client;
	await add({ text: 'n', times: 2 });
	const first = await list({}, { limit: 2 });
	const port = fleet.right.address?.port;
	await fleet.right.close();
	const second = await list({}, { cursor: first.cursor });
	assert.partialDeepStrictEqual(second, {
		items: [{ service: 'left', text: 'n1' }],
		failures: [{ process: `127.0.0.1:${port}`, services: ['right'], effect: 'none' }],
		isComplete: false,
	});
	assert.partialDeepStrictEqual(await list({}, { service: 'left' }), { isComplete: true });
	fleet.listed.delete('right');
	assert.partialDeepStrictEqual(await list({}), {
		failures: [{ services: ['right'] }],
		isComplete: false,
	});
	await fleet.start('right');
	const third = await list({}, { cursor: second.cursor });
	assert.deepEqual([third.items, third.failures], [[{ service: 'right', text: 'n1' }], []]);
});

test('an invalid request changes nothing, and a command that fails in one service says where', async () => {
	await using fleet = await openFleet();
	const invalid = [
		{ input: { text: '' } },
		{ input: { text: 'a', tiems: 2 } },
		{ input: { text: 'a' }, service: 'lfet' },
		{ input: { text: 'a' }, instance: 'nobody' },
		{ input: { text: 'a' }, limit: 1_001 },
		{ input: { text: 'a' }, cursor: 'made up' },
	];
	for (const request of invalid) {
		await assert.rejects(fleet.connection.admin('notes/add', request), {
			code: 'FLOTILLA_INPUT_INVALID',
			effect: 'none',
		});
	}
	await assert.rejects(fleet.connection.admin('notes/ad'), {
		code: 'FLOTILLA_ADMIN_OPERATION_UNKNOWN',
	});
	await assert.rejects(
		fleet.connection.admin('work/discard', { input: { kind: 'job', id: 'a' } }),
		/requires a 'service'/,
	);
	assert.deepEqual((await fleet.client.list({})).items, []);
	await fleet.client.add({ text: 'a' }, { service: 'left' });
	assert.partialDeepStrictEqual(await fleet.client.add({ text: 'a' }), {
		items: [{ service: 'right' }],
		failures: [{ process: 'left', services: ['left'], code: 'FLOTILLA_DATABASE_CONSTRAINT' }],
		isComplete: false,
	});
});

test('every operation describes itself with both schemas, from which a command line makes its input', async () => {
	await using fleet = await openFleet();
	const { items } = await describeOperations(fleet.connection);
	assert.ok(items.length > 15);
	for (const { contract: of, name, description, input, output } of items) {
		assert.ok(description !== '' && input.type === 'object' && output.properties, `${of}/${name}`);
	}
	const add = items.find((one) => one.contract === 'notes' && one.name === 'add') ?? assert.fail();
	assert.deepEqual(parseInput(add, ['text=007=', 'times=2']), { text: '007=', times: 2 });
	assert.deepEqual(parseInput(add, ['{"text":"a"}']), { text: 'a' });
	assert.throws(() => parseInput(add, ['tetx=a']), /Did you mean 'text'/);
	assert.throws(() => parseInput(add, ['times=two']), /'times' must be JSON/);
});

const Item = z.object({ text: z.string() });
const operation = { description: 'Test.', input: z.object({}), output: Item };

test('an operation without a schema or a description compiles neither for TypeScript nor at run time', () => {
	const { description, input, output } = operation;
	const define = (b: AdminOperation) => () => adminContract('a', { scope: 'app', queries: { b } });
	const code = 'FLOTILLA_CONTRACT_INVALID';
	// @ts-expect-error: no input
	assert.throws(define({ description, output }), { code });
	// @ts-expect-error: no output
	assert.throws(define({ description, input }), { code });
	// @ts-expect-error: no description
	assert.throws(define({ input, output }), { code });
	// @ts-expect-error: the gateway must never serve it
	assert.throws(define({ ...operation, http: 'GET /b' }), /cannot have 'http'/);
});

test('results pass their schema, large ones are paged by size, and a broken feature disables no other', async () => {
	const queries = {
		wrong: operation,
		unpaged: operation,
		secret: operation,
		large: operation,
		stuck: operation,
	};
	const large = ['a', 'b', 'c'].map((letter) => ({ text: letter.repeat(600_000) }));
	const admin = () =>
		administer(adminContract('odd', { scope: 'process', queries }), {
			queries: {
				// @ts-expect-error: the wrong type
				wrong: () => ({ text: 1 }),
				// @ts-expect-error: a list must be paged
				unpaged: () => [{ text: 'a' }],
				secret: () => ({ text: 'a', password: 'b' }),
				large: (_, page) => page.slice(large, ({ text }) => [text.charAt(0)]),
				stuck: () => new Promise<never>(() => {}),
			},
		});
	// @ts-expect-error: handlers without a contract
	const broken: FeatureInstance = { admin: () => ({ list: () => [] }) };
	const features = [
		feature({ name: 'odd', create: () => ({ admin }) }),
		feature({ name: 'broken', create: () => broken }),
	];
	await using directory = await mkdtempDisposable(join(tmpdir(), 'admin-'));
	const host = { ...nodeHost(), logs: { write: () => {}, flush: async () => {} } };
	await using fleet = await run(app('odd', [], { features }), { dataDir: directory.path, host });
	await assert.rejects(fleet.admin('odd/wrong'), { code: 'FLOTILLA_OUTPUT_INVALID' });
	await assert.rejects(fleet.admin('odd/unpaged'), { code: 'FLOTILLA_OUTPUT_INVALID' });
	assert.deepEqual(Object.keys((await fleet.admin('odd/secret')).items[0] ?? {}), [
		'instance',
		'text',
	]);
	const first = await fleet.admin('odd/large');
	const second = await fleet.admin('odd/large', { cursor: first.cursor });
	assert.deepEqual(
		[first.items.length, first.hasMore, second.items.length, second.hasMore],
		[2, true, 1, false],
	);
	await assert.rejects(fleet.admin('odd/stuck', { timeoutMs: 50 }), {
		code: 'FLOTILLA_ADMIN_NO_RESPONSE',
		effect: 'none',
	});
	await assert.rejects(fleet.admin('broken/list'), /failed to load.*administer\(\)/);
});

test('a process also covers those in its data directory that no registry lists', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'admin-'));
	const options = { appDir: directory.path, logLevel: 'error' } as const;
	await using _ = await run(app('threads', []), { ...options, dataDir: directory.path });
	await using worker = await run(app('threads', []), {
		...options,
		dataDir: join(directory.path, 'worker-2'),
	});
	assert.equal((await adminClient(ProcessesAdmin, worker).list({})).items.length, 2);
});
