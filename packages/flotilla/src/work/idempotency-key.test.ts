import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import type { Priority } from '../context/context.ts';
import { contract } from '../contract/contract.ts';
import { run } from '../run/run.ts';
import { app } from '../service/app.ts';
import { type FeatureParts, feature } from '../service/feature.ts';
import { service } from '../service/service.ts';

const Month = z.object({ month: z.string() });
const Closed = z.object({ id: z.string(), tenant: z.string().optional() });
const Books = contract('books', {
	version: 1,
	commands: {
		close: { input: Month, output: Closed },
		closeLater: { input: Month, output: Closed },
		forgetVersions: { idempotent: true },
	},
});

const books = service(Books, { migrations: [] }, ({ tx, saga, currentTenant }) => ({
	commands: {
		close: (_, { commandId }) => tx(() => ({ id: commandId, tenant: currentTenant() })),
		closeLater: (_, { commandId }) =>
			saga((s) => s.step('close', () => ({ id: commandId, tenant: `${currentTenant()}` }))),
		// Earlier releases stored the records of all tenants like those of a caller without one, and without a version.
		forgetVersions: () =>
			tx(async (t) => void (await t.run`update flotilla_once set scope_version = null`)),
	},
}));

async function openBooks() {
	await using opened = new AsyncDisposableStack();
	const data = opened.use(await mkdtempDisposable(join(tmpdir(), 'keys-')));
	let calls: FeatureParts['calls'] | undefined;
	const features = [
		feature({
			name: 'spy',
			create(parts) {
				calls = parts.calls;
				return {};
			},
		}),
	];
	const fleet = opened.use(
		await run(app('books', [books], { features }), { dataDir: data.path, logLevel: 'error' }),
	);
	const ada = { issuer: 'test', subject: 'ada', scopes: [] };
	const close = opened.move();
	return {
		in: (tenant?: string) =>
			fleet.client(Books, { principal: tenant === undefined ? ada : { ...ada, tenant } }),
		/** Calls as the handler of another service does for a tenant. */
		closeBelow: async (priority: Priority, key: { idempotencyKey: string }) =>
			calls?.invoke(Books.operations.get('close') ?? assert.fail(), november, {
				...key,
				origin: { kind: 'service' },
				principal: { ...ada, tenant: 'acme' },
				remote: { peer: 'office', depth: 1, priority },
			}),
		[Symbol.asyncDispose]: () => close.disposeAsync(),
	};
}

const november = { month: '2026-11' };

for (const command of ['close', 'closeLater'] as const) {
	test(`one key of one user gives each tenant its own ${command} and command id`, async () => {
		await using desk = await openBooks();
		const send = (tenant: string) => desk.in(tenant)[command](november, { idempotencyKey: 'k' });
		const [acme, globex, again] = await Promise.all([send('acme'), send('globex'), send('acme')]);
		assert.deepEqual([acme.tenant, globex.tenant], ['acme', 'globex']);
		assert.notEqual(acme.id, globex.id);
		assert.deepEqual(again, acme);
	});
}

test('a record from before tenants counted is neither replayed to a tenant nor run again', async () => {
	await using desk = await openBooks();
	const key = { idempotencyKey: 'k' };
	const first = await desk.in().close(november, key);
	await desk.in().forgetVersions();
	await assert.rejects(desk.in('acme').close(november, key), {
		code: 'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
		effect: 'unknown',
	});
	assert.deepEqual(await desk.in().close(november, key), first);
	assert.equal((await desk.in('acme').close({ month: '2026-12' }, key)).tenant, 'acme');
});

test('a job finds the record of the command that it called before tenants counted, and a client does not', async () => {
	await using desk = await openBooks();
	const key = { idempotencyKey: '1' };
	const first = await desk.in().close(november, key);
	await desk.in().forgetVersions();
	assert.deepEqual(await desk.closeBelow('background', key), first);
	await assert.rejects(desk.closeBelow('normal', key), { effect: 'unknown' });
});

test('no caller can use a key like those of the platform', async () => {
	await using desk = await openBooks();
	for (const tenant of ['acme', undefined]) {
		await assert.rejects(desk.in(tenant).close(november, { idempotencyKey: 'flotilla:job:1' }), {
			code: 'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
		});
	}
});
