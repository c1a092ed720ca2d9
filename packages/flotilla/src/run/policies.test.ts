import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { Address } from '../host/network.ts';
import { type Endpoint, staticRegistry } from '../host/registry.ts';
import { fileRegistry } from '../node/file-registry.ts';
import { nodeHost } from '../node/node-host.ts';
import { app } from '../service/app.ts';
import { service } from '../service/service.ts';
import type { Fleet } from './fleet.ts';
import { run } from './run.ts';
import type { RunOptions } from './run-options.ts';

const token = 'a secret of the test';
const Depth = z.object({ depth: z.int() });
const Ping = contract('ping', {
	version: 1,
	queries: { hit: { input: Depth, output: Depth } },
	commands: { serve: { input: Depth, output: Depth, idempotent: true } },
});
const Pong = contract('pong', { version: 1, queries: { hit: { input: Depth, output: Depth } } });

/** Two services that call each other. Some operations never respond in the instance named `silent`. */
function players(isSilent = false) {
	const never = new Promise<never>(() => {});
	const ping = service(Ping, { needs: { pong: Pong } }, ({ call }) => ({
		queries: {
			hit: ({ depth }) => (isSilent ? never : depth === 0 ? { depth } : call.pong.hit({ depth })),
		},
		commands: { serve: (input) => (isSilent ? never : input) },
	}));
	const pong = service(Pong, { needs: { ping: Ping } }, ({ call }) => ({
		queries: { hit: ({ depth }) => call.ping.hit({ depth: depth - 1 }) },
	}));
	return app('table', [ping, pong]);
}

async function opening(opened: AsyncDisposableStack) {
	const directory = await mkdtemp(join(tmpdir(), 'policies-'));
	opened.defer(() => rm(directory, { recursive: true, force: true }));
	return async (name: string, options: Partial<RunOptions>, isSilent = false): Promise<Fleet> => {
		const dataDir = join(directory, name);
		return opened.use(await run(players(isSilent), { dataDir, logLevel: 'error', ...options }));
	};
}

const listen = { host: '127.0.0.1', port: 0 };

test('services that call each other reject calls when both are full, and do not wait forever', async () => {
	await using opened = new AsyncDisposableStack();
	const start = await opening(opened);
	const known: Record<string, readonly Endpoint[]> = { ping: [], pong: [] };
	const registry = { instancesOf: (name: string) => known[name.split('@')[0] ?? ''] ?? [] };
	const policies = { ping: { concurrency: 2 }, pong: { concurrency: 2 } };
	const transport = { registry, listen, token };
	const ping = await start('ping', { serve: ['ping'], transport, policies });
	const pong = await start('pong', { serve: ['pong'], transport, policies });
	known.ping = [ping.address as Address];
	known.pong = [pong.address as Address];
	assert.deepEqual(await ping.client(Ping).hit({ depth: 2 }), { depth: 0 });
	await assert.rejects(ping.client(Ping).hit({ depth: 3 }), {
		code: 'FLOTILLA_OVERLOADED',
		effect: 'none',
		message: /pong@1\/hit was not called: .* 2 calls/,
	});
	assert.deepEqual(await ping.client(Ping).hit({ depth: 2 }), { depth: 0 }, 'nothing is left over');
});

test('a call without a response is sent to another instance, too: a query always, a command if configured', async () => {
	await using opened = new AsyncDisposableStack();
	const start = await opening(opened);
	const transport = { registry: staticRegistry({}), listen, token };
	const silent = await start('silent', { transport }, true);
	const lively = await start('lively', { transport });
	const addresses = [silent.address as Address, lively.address as Address];
	const caller = async (name: string, attemptTimeoutMs?: number) => {
		const policies = attemptTimeoutMs === undefined ? {} : { ping: { attemptTimeoutMs } };
		const registry = staticRegistry({ ping: addresses });
		return (await start(name, { serve: [], transport: { registry, token }, policies })).client(
			Ping,
		);
	};
	const configured = await caller('configured', 20);
	for (let call = 0; call < 5; call++) {
		assert.deepEqual(await configured.hit({ depth: 0 }), { depth: 0 });
		assert.deepEqual(await configured.serve({ depth: call }), { depth: call });
	}
	const usual = await caller('usual');
	// The connection to the silent instance may take longer than that to the other one.
	for (let isRejected = false; !isRejected;) {
		const served = Array.from({ length: 10 }, () =>
			usual.serve({ depth: 1 }, { timeoutMs: 1_500 }),
		);
		const ends = await Promise.allSettled(served);
		isRejected = ends.some(({ status }) => status === 'rejected');
	}
	for (let call = 0; call < 5; call++) await usual.hit({ depth: 0 });
});

test('policies for unknown services and with impossible numbers are rejected at the start', async () => {
	await using opened = new AsyncDisposableStack();
	const start = await opening(opened);
	await assert.rejects(start('a', { policies: { pingg: {} } }), {
		code: 'FLOTILLA_CONFIGURATION',
		message: /'policies' names 'pingg', .* Did you mean 'ping'\?/,
	});
	await assert.rejects(start('a', { policies: { ping: { concurrency: 0 } } }), {
		message: /'policies.ping.concurrency' is 0, but must be a whole number from 1 to/,
	});
	await assert.rejects(start('a', { policies: { ping: { attemptTimeoutMs: 1e12 } } }), {
		message:
			/'policies.ping.attemptTimeoutMs' is 1000000000000, but must be a whole number from 1 to/,
	});
	const misspelt = { ping: { concurency: 5 } as object };
	await assert.rejects(start('a', { policies: misspelt }), {
		message: /'policies.ping' has no 'concurency'. Did you mean 'concurrency'\?/,
	});
	await assert.rejects(start('a', { serve: ['pong', 'pig'] }), {
		message: /Did you mean 'ping'\?/,
	});
});

test('a call that reaches nobody says which instances were asked, and why each failed', async () => {
	await using opened = new AsyncDisposableStack();
	const start = await opening(opened);
	const nobody = staticRegistry({});
	const other = { registry: nobody, listen, token: 'the secret of another fleet' };
	const { address } = await start('other', { transport: other });
	const registry = staticRegistry({ ping: [address as Address, { host: '127.0.0.1', port: 1 }] });
	const caller = await start('caller', { serve: [], transport: { registry, token } });
	await assert.rejects(caller.client(Ping).hit({ depth: 0 }), ({ message, cause }: Error) => {
		assert.match(message, new RegExp(`127.0.0.1:${address?.port} with FLOTILLA_UNAUTHENTICATED`));
		assert.match(message, /127.0.0.1:1 with FLOTILLA_CONNECTION_FAILED/);
		return cause !== undefined;
	});
});

test('a process warns once of a registry that cannot be read', async () => {
	await using opened = new AsyncDisposableStack();
	const start = await opening(opened);
	const lines: string[] = [];
	const logs = {
		write: (record: object) => lines.push(JSON.stringify(record)),
		flush: async () => {},
	};
	const transport = { registry: fileRegistry(join(import.meta.dirname, 'misspelt.json')), token };
	await start('caller', { serve: [], transport, host: { ...nodeHost(), logs }, logLevel: 'warn' });
	assert.match(lines.join('\n'), /^.*the registry cannot be read.*misspelt.json does not exist.*$/);
});
