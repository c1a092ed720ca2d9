// Version 1 counts euros and version 2 cents, under the same name. So no schema shows a response that misses its conversion.
import assert from 'node:assert/strict';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setTimeout } from 'node:timers/promises';
import { type App, app, contract, isFlotillaError, olderVersion, service } from 'flotilla';
import { adminClient, SagasAdmin } from 'flotilla/admin';
import { type Fleet, run } from 'flotilla/run';
import { z } from 'zod';

const Money = z.object({ amount: z.int() });
const operations = {
	queries: { priced: { output: Money }, settled: { output: Money } },
	commands: {
		begin: {},
		resume: {},
		debit: { output: Money },
		price: { output: Money },
		refuse: { errors: { tooMuch: Money } },
		settle: { output: Money },
	},
} as const;
const Euros = contract('bank', { version: 1, ...operations });
const Cents = contract('bank', { version: 2, ...operations });

function bankOf(Bank: typeof Euros) {
	const five = { amount: Bank.version === 1 ? 5 : 500 };
	return service(Bank, { migrations: [] }, ({ tx, saga, sagaResult }) => ({
		queries: {
			priced: () => sagaResult.price('priced'),
			settled: () => sagaResult.settle('parent'),
		},
		commands: {
			begin: () =>
				tx(async (t) => {
					await t.startSaga.price(undefined, { id: 'priced' });
					await t.startSaga.settle(undefined, { id: 'parent' });
				}),
			resume: () => tx(async (t) => void (await t.signal('parent', 'resume', null))),
			debit: () => tx(() => five),
			price: () => saga(async () => five),
			refuse: (_, { errors }) => saga(() => Promise.reject(errors.tooMuch(five))),
			settle: () =>
				saga(async (s) => {
					const price = await s.child.price('price', undefined);
					const limit = await s.child.refuse('refuse', undefined).catch((error) => error.data);
					await s.wait('resume', z.null());
					return { amount: price.amount + limit.amount };
				}),
		},
	}));
}

const times = (factor: number) => (money: { amount: number }) => ({
	amount: money.amount * factor,
});

function inCents(hasRecorded: boolean): App {
	const result = { output: times(0.01), ...(hasRecorded && { recorded: { output: times(100) } }) };
	const tooMuch = (factor: number) => ({
		tooMuch: (data: never, errors: { tooMuch(data: unknown): never }) =>
			errors.tooMuch(times(factor)(data)),
	});
	const refuse = {
		errors: tooMuch(0.01),
		...(hasRecorded && { recorded: { errors: tooMuch(100) } }),
	};
	const conversions = {
		priced: result,
		settled: result,
		debit: result,
		price: result,
		settle: result,
		refuse,
	};
	return app('bank', [bankOf(Cents as never), olderVersion(Euros, Cents, conversions as never)]);
}

const inEuros = app('bank', [bankOf(Euros)]);
const key = { idempotencyKey: 'debit 1' };

async function leftBy(first: App, work: (fleet: Fleet) => Promise<unknown>) {
	const data = await mkdtempDisposable(join(tmpdir(), 'responses-'));
	const start = (release: App) => run(release, { dataDir: data.path, logLevel: 'error' });
	await using fleet = await start(first);
	await work(fleet);
	return { ...data, start };
}

/** Resolves when the parent has both responses of its children, and waits. */
async function begin(fleet: Fleet): Promise<void> {
	await fleet.client(Euros).debit(undefined, key);
	await fleet.client(Euros).begin();
	const steps = async () =>
		(await adminClient(SagasAdmin, fleet).show({ id: 'parent' })).items[0]?.steps;
	while (!(await steps())?.some(({ name }) => name === 'wait resume')) await setTimeout(20);
	await fleet.client(Euros).priced();
}

const ofOtherVersion = (error: unknown): boolean =>
	isFlotillaError(error, 'FLOTILLA_RESULT_OF_OTHER_VERSION') ||
	(error instanceof Error && ofOtherVersion(error.cause));

test('`recorded` converts the responses that retries, parents and `sagaResult` meet', async () => {
	await using data = await leftBy(inEuros, begin);
	await using fleet = await data.start(inCents(true));
	const bank = fleet.client(Cents);
	assert.deepEqual(await bank.debit(undefined, key), { amount: 500 });
	assert.deepEqual(await bank.priced(), { amount: 500 });
	assert.deepEqual(await fleet.client(Euros).priced(), { amount: 5 });
	await bank.resume();
	assert.deepEqual(await bank.settled(), { amount: 1_000 });
});

test('without `recorded`, a parent that holds such a response rejects the start', async () => {
	await using data = await leftBy(inEuros, begin);
	await assert.rejects(data.start(inCents(false)), /give `olderVersion` the conversion `recorded`/);
});

for (const [name, first, second] of [
	['an update without `recorded`', inEuros, inCents(false)],
	['a rollback', inCents(true), inEuros],
] as const) {
	test(`after ${name}, \`sagaResult\` fails instead of giving another unit`, async () => {
		await using data = await leftBy(first, async (fleet) => {
			await begin(fleet);
			await fleet.client(Euros).resume();
			await fleet.client(Euros).settled();
		});
		await using fleet = await data.start(second);
		await assert.rejects(fleet.client(Euros).priced(), ofOtherVersion);
	});
}

test('a result without `output` does not reach code that calls another major version', async () => {
	const Shop = contract('shop', { version: 1, commands: { buy: { timeoutMs: 500 } } });
	const shopOf = (Bank: typeof Euros) =>
		service(Shop, { needs: { bank: Bank }, migrations: [] }, ({ saga, call }) => ({
			commands: {
				buy: () =>
					saga(async (s) => {
						await s.step('debit', () => call.bank.debit());
						await s.wait('resume', z.null());
					}),
			},
		}));
	await using data = await leftBy(app('mall', [bankOf(Euros), shopOf(Euros)]), async (fleet) => {
		const admin = adminClient(SagasAdmin, fleet);
		await fleet
			.client(Shop)
			.buy()
			.catch(() => {});
		while ((await admin.list({})).items[0]?.state !== 'waiting') await setTimeout(20);
	});
	const updated = app('mall', [bankOf(Cents as never), shopOf(Cents as never)]);
	await assert.rejects(data.start(updated), /give that step an `output`/);
});
