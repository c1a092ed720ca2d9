import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { formatLimits } from '../host/format-limits.ts';
import { run } from '../run/run.ts';
import { app } from '../service/app.ts';
import type { Environment } from '../service/environment.ts';
import { service } from '../service/service.ts';

const Bank = contract('bank', { version: 1, commands: { charge: {} } });
const Shop = contract('shop', {
	version: 1,
	commands: { buy: { input: z.object({ item: z.string() }), output: z.string() } },
});

type ShopEnvironment = Environment<
	typeof Shop,
	{ readonly bank: typeof Bank; readonly shop: typeof Shop }
>;
type Buy = (environment: ShopEnvironment, item: string) => Promise<string>;

async function openShop(opened: AsyncDisposableStack, buy: Buy) {
	const dataDir = await mkdtemp(join(tmpdir(), 'failure-effect-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const bank = service(Bank, { migrations: [] }, ({ tx }) => ({
		commands: { charge: () => tx(() => {}) },
	}));
	const needs = { bank: Bank, shop: Shop };
	const shop = service(Shop, { needs, migrations: [] }, (environment) => ({
		commands: { buy: ({ item }) => buy(environment, item) },
	}));
	const fleet = opened.use(await run(app('mall', [bank, shop]), { dataDir, logLevel: 'silent' }));
	return fleet.client(Shop);
}

const notText = 7 as never;

/** Ways to fail with an error that names the command itself, and that have no effect of their own. */
const failures: Readonly<Record<string, readonly [ErrorCode, Buy]>> = {
	'an invalid output': ['FLOTILLA_OUTPUT_INVALID', async () => notText],
	'an invalid result of tx': ['FLOTILLA_OUTPUT_INVALID', ({ tx }) => tx(() => notText)],
	'a tx without a result': [
		'FLOTILLA_TX_RESULT_MISMATCH',
		({ tx }) => tx(() => undefined as never),
	],
	'a response that is too long': [
		'FLOTILLA_OUTPUT_INVALID',
		async () => 'x'.repeat(formatLimits.responseLength),
	],
	'a failed call of the same operation': [
		'FLOTILLA_INPUT_INVALID',
		({ call }) => call.shop.buy({ item: notText }),
	],
};

for (const [name, [code, fail]] of Object.entries(failures)) {
	test(`${name} has the effect 'none' only if the handler has called no command`, async () => {
		await using opened = new AsyncDisposableStack();
		const shop = await openShop(opened, async (environment, item) => {
			if (item === 'paid') await environment.call.bank.charge();
			return fail(environment, item);
		});
		await assert.rejects(shop.buy({ item: 'free' }), { code, effect: 'none' });
		await assert.rejects(shop.buy({ item: 'paid' }), { code, effect: 'unknown' });
	});
}

test("a failed call of the same operation after a commit has the effect 'done'", async () => {
	await using opened = new AsyncDisposableStack();
	const shop = await openShop(opened, async ({ tx, call }, item) => {
		await tx(() => item);
		return call.shop.buy({ item: notText });
	});
	await assert.rejects(shop.buy({ item: 'book' }), {
		code: 'FLOTILLA_INPUT_INVALID',
		effect: 'done',
	});
});
