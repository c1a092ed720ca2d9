import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import { mkdtempDisposable, readFile, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { counter, mapOf, register } from '@flotilla/protocols/crdt';
import { contract } from '../../contract/contract.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Endpoint, Registry } from '../../host/registry.ts';
import { RegistryListeners } from '../../host/registry-listeners.ts';
import { run } from '../../run/run.ts';
import { app } from '../../service/app.ts';
import type { Environment } from '../../service/environment.ts';
import { service } from '../../service/service.ts';
import { rawToken } from '../../transport/testing-raw-peer.ts';
import { CrdtStore } from './crdt-store.ts';
import { crdts } from './feature.ts';
import { crdtLimits } from './limits.ts';
import { shardOf } from './shard.ts';

const Board = contract('board', { version: 1, commands: { countInTx: {}, countAndFail: {} } });
type CrdtFactory = Environment<typeof Board, Record<never, never>, typeof crdts>['crdt'];
const full = { code: 'FLOTILLA_CRDT_FULL', effect: 'none' };

function valuesOf(crdt: CrdtFactory, name: string) {
	return {
		crdt,
		clicks: crdt(name, counter),
		notes: crdt('notes', mapOf(register<string>())),
	};
}

/** Starts instances that know each other, and hands their values to the test. */
async function boards() {
	const opened = new AsyncDisposableStack();
	const { path } = opened.use(await mkdtempDisposable(join(tmpdir(), 'shared-')));
	let addresses: readonly Endpoint[] = [];
	const everyone: Registry = { instancesOf: () => addresses };
	const start = async (instance: string, { name = 'clicks', registry = everyone } = {}) => {
		const declared = Promise.withResolvers<ReturnType<typeof valuesOf>>();
		const board = service(Board, { migrations: [], uses: [crdts] }, ({ crdt, tx }) => {
			const values = valuesOf(crdt, name);
			declared.resolve(values);
			return {
				commands: {
					async countAndFail() {
						await values.clicks.add(1);
						throw new FlotillaError('FLOTILLA_UNAVAILABLE', 'Another service is unavailable.', {
							effect: 'none',
						});
					},
					countInTx: () =>
						tx(() => assert.rejects(values.clicks.add(1), { code: 'FLOTILLA_CALL_IN_TX' })),
				},
			};
		});
		const listen = { host: '127.0.0.1', port: 0 };
		const fleet = await run(app('tested', [board]), {
			dataDir: join(path, instance),
			logLevel: 'error',
			operations: false,
			transport: { registry, listen, instance, token: rawToken },
		});
		addresses = [...addresses, fleet.address as Endpoint];
		return {
			fleet: opened.use(fleet),
			file: join(path, instance, 'board.shared'),
			...(await declared.promise),
		};
	};
	return Object.assign(opened, { start });
}

/** Resolves when a condition holds, now or after an instance has merged the states of another. */
function untilMerged(t: TestContext, holds: () => boolean): Promise<void> {
	const { promise, resolve, reject } = Promise.withResolvers<void>();
	// A test that times out must still close its instances.
	t.signal.addEventListener('abort', () => reject(t.signal.reason));
	const { merge } = CrdtStore.prototype;
	t.mock.method(
		CrdtStore.prototype,
		'merge',
		function (this: CrdtStore, ...states: Parameters<typeof merge>) {
			const stored = merge.apply(this, states);
			if (holds()) resolve();
			return stored;
		},
	);
	if (holds()) resolve();
	return promise;
}

/** A registry that lists nobody until `list` is called. */
function laggingRegistry() {
	const listeners = new RegistryListeners();
	let endpoints: readonly Endpoint[] = [];
	return {
		instancesOf: () => endpoints,
		onChange: listeners.onChange,
		list({ address }: { readonly address: Endpoint | undefined }) {
			endpoints = [address as Endpoint];
			listeners.changed();
		},
	};
}

test('a new instance fetches all values, in several batches, and its writes reach the others', {
	timeout: 60_000,
}, async (t) => {
	await using all = await boards();
	const a = await all.start('a');
	const keys = Array.from({ length: 25 }, (_, key) => `${key}`);
	await Promise.all(keys.map((key) => a.notes.at(key).set('x'.repeat(60_000))));
	await a.clicks.add(2);
	const b = await all.start('b');
	await b.clicks.add(3);
	const agree = () => b.notes.keys().length === 25 && a.clicks.get() === 5 && b.clicks.get() === 5;
	await untilMerged(t, agree);
});

test('instances exchange their writes as soon as one of them learns of the other', {
	timeout: 60_000,
}, async (t) => {
	t.mock.property(crdtLimits as { syncIntervalMs: number }, 'syncIntervalMs', Infinity);
	await using all = await boards();
	const registry = laggingRegistry();
	const a = await all.start('a', { registry });
	const b = await all.start('b', { registry: laggingRegistry() });
	const keys = Array.from({ length: 25 }, (_, key) => `${key}`);
	await Promise.all(keys.map((key) => a.notes.at(key).set('x'.repeat(60_000))));
	await Promise.all([a.clicks.add(2), b.clicks.add(3)]);
	registry.list(b.fleet);
	const agree = () => b.notes.keys().length === 25 && a.clicks.get() === 5 && b.clicks.get() === 5;
	await untilMerged(t, agree);
});

test('a new instance waits for a registry that looks the others up on demand', async (t) => {
	t.mock.property(crdtLimits as { initialSyncTimeoutMs: number }, 'initialSyncTimeoutMs', 60_000);
	await using all = await boards();
	const a = await all.start('a');
	await a.clicks.add(2);
	const registry = laggingRegistry();
	const loaded = async () => registry.list(await Promise.resolve(a.fleet));
	const b = await all.start('b', { registry: { ...registry, loaded } });
	assert.equal(b.clicks.get(), 2);
});

test('a failed lookup does not keep a new instance from those that are listed', async (t) => {
	t.mock.property(crdtLimits as { initialSyncTimeoutMs: number }, 'initialSyncTimeoutMs', 60_000);
	await using all = await boards();
	const a = await all.start('a');
	await a.clicks.add(2);
	const registry = { ...laggingRegistry(), loaded: () => Promise.reject(new Error('No lookup.')) };
	registry.list(a.fleet);
	assert.equal((await all.start('b', { registry })).clicks.get(), 2);
});

test('values outlast a restart, in a file that does not grow with the writes', async () => {
	await using all = await boards();
	const { notes, clicks, fleet, file } = await all.start('a');
	for (let round = 0; round < 40; round++)
		await Promise.all([clicks.add(1), notes.at('a').set('x'.repeat(60_000))]);
	await notes.remove('a');
	await fleet.close();
	await assert.rejects(clicks.add(1), { code: 'FLOTILLA_UNAVAILABLE' });
	assert.ok((await stat(file)).size < crdtLimits.compactionLength + crdtLimits.valueBytes);
	const again = await all.start('a');
	assert.deepEqual([again.clicks.get(), again.notes.keys()], [40, []]);
});

test('a damaged line costs only itself, and the instance writes on under a new name', async () => {
	await using all = await boards();
	const { notes, fleet, file } = await all.start('a');
	for (const key of ['one', 'two', 'three']) await notes.at(key).set(key);
	await fleet.close();
	const text = await readFile(file, 'utf8');
	await writeFile(file, text.replace('two', 'owt'));
	const again = await all.start('a');
	assert.deepEqual(again.notes.keys(), ['one', 'three']);
	await again.clicks.add(1);
	assert.notEqual((await readFile(file, 'utf8')).split('\n')[0], text.split('\n')[0]);
});

test('a file of a newer format is rejected', async () => {
	await using all = await boards();
	const { fleet, file } = await all.start('a');
	await fleet.close();
	const head = '{"format":3}';
	await writeFile(file, `${createHash('sha256').update(head).digest('hex').slice(0, 8)} ${head}\n`);
	await assert.rejects(all.start('a'), { code: 'FLOTILLA_DATA_NEWER' });
});

test('a write beyond the limit of its value, or of its service, changes nothing', async () => {
	await using all = await boards();
	const { notes } = await all.start('a');
	const long = 'x'.repeat(crdtLimits.valueBytes - 200);
	await assert.rejects(notes.at('a').set(`${long}${'é'.repeat(100)}`), {
		...full,
		details: { isOfOneItem: true },
	});
	assert.deepEqual(notes.keys(), []);
	const keys = Array.from({ length: 5_000 }, (_, key) => `${key}`);
	const [last = '', ...others] = keys
		.filter((key) => shardOf(['notes: map of register@tenant=', key]) === 0)
		.slice(0, 5);
	for (const key of others) await notes.at(key).set(long);
	await assert.rejects(notes.at(last).set(long), full);
	await notes.remove(others[0] ?? '');
	await notes.at(last).set(long);
});

test('a command that fails after a write does not claim to have had no effect', async () => {
	await using all = await boards();
	const { clicks, fleet } = await all.start('a');
	await assert.rejects(fleet.client(Board).countAndFail(), { effect: 'unknown' });
	assert.equal(clicks.get(), 1);
});

test('a long name, a late declaration and a write inside a transaction are rejected', async () => {
	await using all = await boards();
	const invalid = { code: 'FLOTILLA_SERVICE_INVALID' };
	await assert.rejects(all.start('a', { name: 'n'.repeat(256) }), invalid);
	const { crdt, clicks, fleet } = await all.start('a', { name: 'n'.repeat(255) });
	assert.throws(() => crdt('late', counter), invalid);
	await fleet.client(Board).countInTx();
	assert.equal(clicks.get(), 0);
});
