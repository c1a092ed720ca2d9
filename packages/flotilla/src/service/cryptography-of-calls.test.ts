import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { isFlotillaError } from '../errors/flotilla-error.ts';
import { nodeHost } from '../node/node-host.ts';
import { run } from '../run/run.ts';
import { app } from './app.ts';
import { service } from './service.ts';

const Vault = contract('vault', {
	version: 1,
	queries: { check: { input: z.object({ hash: z.string() }) } },
	commands: { keep: { input: z.object({ password: z.string() }) } },
});

const vault = service(
	Vault,
	{ migrations: [{ name: '0001-kept', sql: 'create table kept (hash text not null)' }] },
	({ tx, crypto }) => ({
		queries: {
			check: async ({ hash }) => {
				await crypto.verifyPassword('x', hash);
			},
		},
		commands: {
			keep: async ({ password }) => {
				const hash = await crypto.hashPassword(password);
				await tx((t) => t.run`insert into kept (hash) values (${hash})`);
			},
		},
	}),
);

test('a cancelled call removes its password from the queue', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-vault-'));
	await using fleet = await run(app('bank', [vault]), { host: quiet(), dataDir: data.path });
	const client = fleet.client(Vault);
	const hash = await nodeHost().crypto.hashPassword('y');
	// Each batch nearly fills the queue, so it must leave before the next one.
	for (let crowd = 0; crowd < 3; crowd++) {
		const controller = new AbortController();
		const { signal } = controller;
		const calls = Array.from({ length: 60 }, () => client.check({ hash }, { signal }));
		const settled = Promise.allSettled(calls);
		await new Promise((resolve) => setImmediate(resolve));
		controller.abort();
		for (const result of await settled) {
			assert.ok(result.status === 'rejected');
			assert.equal(result.reason.code, 'FLOTILLA_CANCELLED');
		}
	}
	await client.check({ hash });
});

test('a command rejected because too many passwords wait took no effect', async () => {
	const host = quiet();
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-vault-'));
	await using fleet = await run(app('bank', [vault]), { host, dataDir: data.path });
	const controller = new AbortController();
	const { signal } = controller;
	const crowd = Promise.allSettled(
		Array.from({ length: 80 }, () => host.crypto.hashPassword('x', { signal })),
	);
	await assert.rejects(
		fleet.client(Vault).keep({ password: 'p' }),
		(error) => isFlotillaError(error, 'FLOTILLA_OVERLOADED') && error.effect === 'none',
	);
	controller.abort();
	await crowd;
});

function quiet() {
	return { ...nodeHost(), logs: { write: () => {}, flush: () => Promise.resolve() } };
}
