import assert from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { z } from 'zod';
import { contract } from '../contract/contract.ts';
import type { FlotillaError } from '../errors/flotilla-error.ts';
import { run } from '../run/run.ts';
import { app } from '../service/app.ts';
import type { Call, Environment } from '../service/environment.ts';
import { service } from '../service/service.ts';

const Charge = z.object({ id: z.string(), amountMinor: z.int() });
const Bank = contract('bank', {
	version: 1,
	queries: { charges: { output: z.array(Charge) } },
	commands: { charge: { input: Charge } },
});
const Shop = contract('shop', { version: 1, commands: { buy: { output: z.string() } } });

type Buy = (
	environment: Environment<typeof Shop, { readonly bank: typeof Bank }>,
	call: Call,
) => Promise<string>;

const bank = service(
	Bank,
	{ migrations: [{ name: '0001', sql: 'create table charges (id text, amount_minor bigint)' }] },
	({ tx, read }) => ({
		queries: { charges: () => read((t) => t.all(Charge)`select * from charges order by id`) },
		commands: {
			charge: ({ id, amountMinor }) =>
				tx(async (t) => {
					await t.run`insert into charges (id, amount_minor) values (${id}, ${amountMinor})`;
				}),
		},
	}),
);

/** A shop whose command calls the bank. */
async function openShop(opened: AsyncDisposableStack, buy: Buy) {
	const dataDir = await mkdtemp(join(tmpdir(), 'nested-'));
	opened.defer(() => rm(dataDir, { recursive: true, force: true }));
	const shop = service(Shop, { needs: { bank: Bank }, migrations: [] }, (environment) => ({
		commands: { buy: (_, call) => buy(environment, call) },
	}));
	const fleet = opened.use(await run(app('mall', [bank, shop]), { dataDir, logLevel: 'error' }));
	return {
		buy: (idempotencyKey = 'k') => fleet.client(Shop).buy(undefined, { idempotencyKey }),
		charges: () => fleet.client(Bank).charges(),
	};
}

test('a command that is tried again charges once for each of its charges', async () => {
	await using opened = new AsyncDisposableStack();
	let attempts = 0;
	const { buy, charges } = await openShop(opened, async ({ call }, { commandId }) => {
		await call.bank.charge({ id: commandId, amountMinor: 10 });
		await call.bank.charge({ id: `${commandId} shipping`, amountMinor: 2 });
		if (++attempts < 3) throw new Error('the process ends here, say');
		return commandId;
	});
	const failed = { code: 'FLOTILLA_HANDLER_FAILED', effect: 'unknown' };
	await assert.rejects(buy(), failed);
	await assert.rejects(buy(), failed);
	const id = await buy();
	assert.match(id, /^[0-9a-f]{8}-[0-9a-f]{4}-8[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$/);
	assert.deepEqual(await charges(), [
		{ id, amountMinor: 10 },
		{ id: `${id} shipping`, amountMinor: 2 },
	]);
	assert.notEqual(await buy('another key'), id);
	assert.equal((await charges()).length, 4);
});

test('a different input on a retry is rejected, and the error names both operations and the remedy', async () => {
	await using opened = new AsyncDisposableStack();
	let amountMinor = 10;
	const { buy, charges } = await openShop(opened, async ({ call }) => {
		await call.bank.charge({ id: 'a', amountMinor });
		amountMinor += 2;
		throw new Error('the process ends here, say');
	});
	await assert.rejects(buy(), { code: 'FLOTILLA_HANDLER_FAILED' });
	for (let time = 0; time < 2; time++) {
		const error: FlotillaError = await buy().then(assert.fail, (thrown) => thrown);
		assert.deepEqual([error.code, error.effect], ['FLOTILLA_NONDETERMINISTIC_RETRY', 'unknown']);
		assert.match(error.message, /shop@1\/buy .*bank@1\/charge .*call\.commandId/);
	}
	assert.deepEqual(await charges(), [{ id: 'a', amountMinor: 10 }]);
});
