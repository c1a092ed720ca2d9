import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { gateway } from '@flotilla/gateway';
import { Users } from '@shop/contracts';
import { type LogRecord, nodeHost } from 'flotilla/engine';
import { run } from 'flotilla/run';
import shop from './app.ts';

test('the log names no email address', async () => {
	await using opened = new AsyncDisposableStack();
	const dataDir = await mkdtemp(join(tmpdir(), 'shop-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const records: LogRecord[] = [];
	const logs = { write: (record: LogRecord) => void records.push(record), flush: async () => {} };
	const host = { ...nodeHost(), logs };
	const fleet = opened.use(await run(shop, { dataDir, host, logLevel: 'debug' }));
	const server = opened.use(await gateway(fleet, { port: 0 }));
	const users = fleet.client(Users);
	const ada = { email: 'ada@example.com', name: 'Ada', password: 'analytical engine' };
	await users.register(ada);
	assert.equal((await users.try.register(ada)).ok, false);
	assert.equal((await users.try.signIn({ email: ada.email, password: 'wrong one' })).ok, false);
	for (const email of [ada.email, encodeURIComponent(ada.email)]) {
		assert.equal((await fetch(`${server.url}/v1/user/${email}/orders`)).status, 404);
	}
	const text = JSON.stringify(records);
	assert.match(text, /emailTaken/);
	assert.match(text, /wrongCredentials/);
	assert.match(text, /\/v1\/user\//);
	assert.doesNotMatch(text, /example\.com/);
});
