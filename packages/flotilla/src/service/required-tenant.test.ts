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

const Desk = contract('desk', {
	version: 1,
	queries: { own: { output: z.object({ tenant: z.string() }) }, relayed: {} },
	commands: { late: {} },
});

const desk = service(
	Desk,
	{ migrations: [], needs: { self: Desk } },
	({ call, tx, requireTenant }) => ({
		queries: {
			own: () => ({ tenant: requireTenant() }),
			relayed: async () => void (await call.self.own()),
		},
		commands: {
			late: async () => {
				await tx(() => {});
				requireTenant();
			},
		},
	}),
);

test('`requireTenant` returns the tenant, or forbids the call and tells its true effect', async () => {
	await using data = await mkdtempDisposable(join(tmpdir(), 'flotilla-tenant-'));
	await using fleet = await run(app('office', [desk]), { dataDir: data.path, logLevel: 'error' });
	const as = (tenant?: string) =>
		fleet.client(Desk, {
			principal: { issuer: 'test', subject: 'ada', scopes: [], ...(tenant && { tenant }) },
		});
	assert.deepEqual(await as('acme').own(), { tenant: 'acme' });
	await assert.rejects(as().own(), { code: 'FLOTILLA_FORBIDDEN', effect: 'none' });
	await assert.rejects(as().relayed(), { code: 'FLOTILLA_FORBIDDEN' });
	await assert.rejects(as().late(), { code: 'FLOTILLA_FORBIDDEN', effect: 'done' });
});
