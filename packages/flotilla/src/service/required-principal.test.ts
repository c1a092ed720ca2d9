import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import { run } from '../run/run.ts';
import { app } from './app.ts';
import { service } from './service.ts';

const output = z.string();
const Names = contract('names', {
	version: 1,
	queries: {
		mine: { output, auth: 'names' },
		shared: { output, auth: 'names' },
		open: { output, auth: 'public' },
	},
});
const Front = contract('front', {
	version: 1,
	queries: { ask: { input: z.object({ name: z.enum(['mine', 'shared', 'open']) }), output } },
});

const names = service(Names, () => ({
	queries: {
		mine: (_, { principal }) => principal.subject,
		shared: (_, { signal }) => `aborted: ${signal.aborted}`,
		open: (_, { principal }) => {
			// @ts-expect-error A public operation may have a guest.
			void (() => principal.subject);
			return principal?.subject ?? 'guest';
		},
	},
}));
const front = service(Front, { needs: { names: Names } }, ({ call }) => ({
	queries: { ask: ({ name }) => call.names[name]() },
}));

test('a handler never gets an undefined principal where `auth` names a scope', async () => {
	await using directory = await mkdtempDisposable(join(tmpdir(), 'principal-'));
	await using fleet = await run(app('names', [names, front]), {
		dataDir: directory.path,
		logLevel: 'error',
	});
	const principal = { issuer: 'test', subject: 'ann', scopes: ['names'] };
	assert.equal(await fleet.client(Front, { principal }).ask({ name: 'mine' }), 'ann');
	const anonymous = fleet.client(Front);
	await assert.rejects(anonymous.ask({ name: 'mine' }), {
		message: /names@1\/mine needs a principal/,
	});
	assert.equal(await anonymous.ask({ name: 'shared' }), 'aborted: false');
	assert.equal(await anonymous.ask({ name: 'open' }), 'guest');
});
