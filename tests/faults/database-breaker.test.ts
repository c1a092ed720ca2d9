import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, FlotillaError, service } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';

const Prices = contract('prices', {
	version: 1,
	queries: { get: { output: z.int() }, estimate: { output: z.int() } },
});
const prices = service(Prices, {}, () => ({
	queries: {
		get: (_, { consistency }) => {
			if (consistency !== 'strong') return 450;
			throw new FlotillaError('FLOTILLA_DATABASE_UNAVAILABLE', 'The primary is gone.');
		},
		estimate: () => 500,
	},
}));

test('an instance without its primary is spared the calls that need it, and gets all others', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'database-breaker-'));
	const catalogue = app('catalogue', [prices]);
	const common = { logLevel: 'error', operations: false } as const;
	const token = 'the token of this test';
	await using instance = await run(catalogue, {
		...common,
		dataDir: join(directory.path, 'instance'),
		transport: { token, listen: { host: '127.0.0.1', port: 0 }, registry: staticRegistry({}) },
	});
	await using caller = await run(catalogue, {
		...common,
		dataDir: join(directory.path, 'caller'),
		serve: [],
		limits: { callAttempts: 1 },
		transport: { token, registry: staticRegistry({ prices: [instance.address ?? assert.fail()] }) },
	});
	const client = caller.client(Prices);
	for (let calls = 0; ; calls++) {
		const { code, message } = await client.get().catch((error) => error);
		if (code === 'FLOTILLA_UNAVAILABLE' && /with FLOTILLA_DATABASE_UNAVAILABLE/.test(message))
			break;
		assert.ok(calls < 200, 'the breaker stays closed');
	}
	assert.equal((await caller.health()).ready, true);
	assert.equal(await client.get(undefined, { consistency: 'eventual' }), 450);
	assert.equal(await client.estimate(), 500);
});
