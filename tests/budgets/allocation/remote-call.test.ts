import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run, staticRegistry } from 'flotilla/run';
import { z } from 'zod';
import { bytesPerRequest } from './bytes-per-request.ts';

const Message = z.object({ number: z.int() });
const echo = { input: Message, output: Message };
const Echo = contract('echo', { version: 1, queries: { read: echo }, commands: { write: echo } });
const echoService = service(Echo, { migrations: [] }, ({ tx }) => ({
	queries: { read: (message) => message },
	commands: { write: (message) => tx(() => message) },
}));
const echoes = app('echoes', [echoService]);

const directory = await mkdtemp(join(tmpdir(), 'allocation-'));
const host = '127.0.0.1';
const callee = await run(echoes, {
	dataDir: join(directory, 'callee'),
	logLevel: 'error',
	transport: { registry: staticRegistry({}), listen: { host, port: 0 } },
});
const caller = await run(echoes, {
	dataDir: join(directory, 'caller'),
	logLevel: 'error',
	serve: [],
	transport: { registry: staticRegistry({ echo: [{ host, port: callee.address?.port ?? 0 }] }) },
});
const client = caller.client(Echo);

after(async () => {
	await caller.close();
	await callee.close();
	await rm(directory, { recursive: true });
});

test('a remote query promotes under 300 bytes, in caller and callee together, also after a burst', async (t) => {
	const bytes = await bytesPerRequest((number) => client.read({ number }), { burst: 512 });
	t.diagnostic(JSON.stringify(bytes));
	assert.ok(bytes.promoted < 300, `${bytes.promoted} bytes of each call reach the old generation`);
});

test('a remote command with a transaction promotes under 300 bytes too, also after a burst', async (t) => {
	const bytes = await bytesPerRequest((number) => client.write({ number }), {
		count: 10_000,
		burst: 700,
	});
	t.diagnostic(JSON.stringify(bytes));
	assert.ok(bytes.promoted < 300, `${bytes.promoted} bytes of each call reach the old generation`);
});
