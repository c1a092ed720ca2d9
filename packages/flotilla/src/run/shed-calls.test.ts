import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { contract } from '../contract/contract.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Address } from '../host/network.ts';
import { staticRegistry } from '../host/registry.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import { run } from './run.ts';

const definition = { version: 1, queries: { work: {} } } as const;
const Back = contract('back', definition);
const Front = contract('front', definition);

/** The instances of the back that shed calls, and the name of the instance that got each call. */
interface Script {
	isShedding: (instance: string) => boolean;
	readonly calls: string[];
}

function chain(instance: string, script: Script) {
	const back = service(Back, () => ({
		queries: {
			work: () => {
				script.calls.push(instance);
				if (!script.isShedding(instance)) return;
				const details = { resource: 'the processor', retryAfterMs: 1_000 };
				throw new FlotillaError('FLOTILLA_OVERLOADED', 'It cannot start in time.', { details });
			},
		},
	}));
	const front = service(Front, { needs: { back: Back } }, ({ call }) => ({
		queries: {
			work: () => {
				script.calls.push(instance);
				return call.back.work();
			},
		},
	}));
	return app('chain', [back, front]);
}

/** Starts three instances of the back and two of the front, and a caller that is connected to all of them. */
async function started(opened: AsyncDisposableStack) {
	const directory = await mkdtemp(join(tmpdir(), 'shed-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	const script: Script = { isShedding: () => false, calls: [] };
	const known: Record<string, Address[]> = { back: [], front: [] };
	const start = async (name: string, serve: readonly string[]) => {
		const listen = { host: '127.0.0.1', port: 0 };
		const transport = { registry: staticRegistry(known), listen, token: 'a secret of the test' };
		const options = { dataDir: join(directory, name), serve, transport };
		return opened.use(await run(chain(name, script), { ...options, logLevel: 'error' }));
	};
	for (const name of ['back-1', 'back-2', 'back-3', 'front-1', 'front-2']) {
		const [kind = ''] = name.split('-');
		known[kind]?.push((await start(name, [kind])).address as Address);
	}
	const caller = await start('caller', []);
	const [back, front] = [caller.client(Back), caller.client(Front)];
	for (const [client, instances] of [
		[back, 3],
		[front, 5],
	] as const) {
		while (new Set(script.calls).size < instances)
			await Promise.all(Array.from({ length: 10 }, () => client.work()));
		script.calls.length = 0;
	}
	return { script, back, front };
}

const shed = { code: 'FLOTILLA_OVERLOADED', effect: 'none' };

test('a shed call goes to another instance, and the instance that shed it attracts no others', async () => {
	await using opened = new AsyncDisposableStack();
	const { script, back } = await started(opened);
	// Whichever is the favourite now.
	script.isShedding = (instance) => instance === script.calls[0];
	for (let count = 0; count < 100; count++) await back.work();
	const rejected = script.calls.filter(script.isShedding).length;
	assert.ok(rejected <= 5, `it got ${rejected} of 100 calls`);
});

test('shed calls are retried once within half of the budget, and open no breaker', async () => {
	await using opened = new AsyncDisposableStack();
	const { script, back } = await started(opened);
	script.isShedding = () => true;
	await assert.rejects(back.work(), ({ details }: FlotillaError) => details.retryAfterMs === 1_000);
	assert.deepEqual([script.calls.length, new Set(script.calls).size], [2, 2]);
	await Promise.all(Array.from({ length: 199 }, () => assert.rejects(back.work(), shed)));
	assert.equal(script.calls.length, 200 + 50);
	script.isShedding = () => false;
	await Promise.all(Array.from({ length: 20 }, () => back.work()));
});

test('only the last level of a chain retries a shed call', async () => {
	await using opened = new AsyncDisposableStack();
	const { script, front } = await started(opened);
	script.isShedding = () => true;
	await assert.rejects(front.work(), { code: 'FLOTILLA_OVERLOADED' });
	const levels = script.calls.map((name) => name.split('-')[0]);
	assert.deepEqual(levels, ['front', 'back', 'back']);
});
