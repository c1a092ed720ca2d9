import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { serve } from '@flotilla/server';
import { staticRegistry } from 'flotilla/run';
import app from './app.ts';
import { customerTokens } from './customer-tokens.ts';

test('the gateway starts while users is down', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'shop-'));
	const nowhere = app.services.map(({ contract }) => [
		contract.name,
		[{ host: '127.0.0.1', port: 1 }],
	]);
	await using server = await serve({
		app,
		serve: [],
		port: 0,
		dataDir: directory.path,
		logLevel: 'error',
		transport: {
			token: 'the token of this test',
			registry: staticRegistry(Object.fromEntries(nowhere)),
		},
		auth: { verifier: customerTokens },
	});
	assert.equal((await fetch(`${server.gateway?.url}/health/live`)).status, 200);
});
