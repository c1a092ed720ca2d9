import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { app, contract, service } from 'flotilla';
import { run } from 'flotilla/run';
import { byTenant } from 'flotilla/shards';
import { betterAuth } from './feature.ts';

const valid = { secret: 'a secret that only these tests use', baseURL: 'https://shop.example' };

test('a start rejects what cannot work, with the reason', async () => {
	const mistakes: [reason: RegExp, { auth?: object; hooks?: object; service?: object }][] = [
		[/secret of at least 32/, { auth: { secret: 'short' } }],
		[/needs a baseURL/, { auth: { baseURL: '' } }],
		[/Remove database/, { auth: { database: {} } }],
		[/must keep the name/, { auth: { advanced: { cookiePrefix: 'shop' } } }],
		[/not made by the database/, { auth: { advanced: { database: { generateId: 'serial' } } } }],
		[/onCreated\.users, but its models are user,/, { hooks: { users() {} } }],
		[/no tenant before it has signed in/, { service: { sharded: byTenant() } }],
	];
	for (const [reason, mistake] of mistakes) {
		await using directory = await mkdtempDisposable(join(tmpdir(), 'better-auth-'));
		await assert.rejects(async () => {
			const options = { migrations: [], uses: [betterAuth], ...mistake.service };
			const users = service(contract('users', { version: 1 }), options, ({ betterAuth }) => {
				betterAuth({ ...valid, ...mistake.auth });
				return { onCreated: { ...mistake.hooks } };
			});
			await using _ = await run(app('wrong', [users]), { dataDir: directory.path });
		}, reason);
	}
});
