import assert from 'node:assert/strict';
import { test } from 'node:test';
import { app, contract, type Saga, service, type Upcaster } from 'flotilla';
import { adminClient, SagasAdmin } from 'flotilla/admin';
import { z } from 'zod';
import { Replay } from './testing-replay.ts';

const Orders = contract('orders', {
	version: 1,
	commands: { open: {}, ship: {}, bill: { output: z.number() } },
	queries: { invoice: { output: z.number() } },
});

type Code = (s: Saga<typeof Orders, Record<never, never>>) => Promise<number>;

/** Starts a saga with one version of its code, and finishes it with another. */
async function update(before: Code, after: Code): Promise<number> {
	await using replay = new Replay();
	const start = (code: Code) => {
		const orders = service(Orders, { migrations: [] }, ({ tx, saga, sagaResult }) => ({
			commands: {
				open: () => tx(async (t) => void (await t.startSaga.bill(undefined, { id: 'one' }))),
				ship: () => tx(async (t) => void (await t.signal('one', 'shipped'))),
				bill: () => saga(code),
			},
			queries: { invoice: () => sagaResult.bill('one') },
		}));
		return replay.settled(replay.start(app('shop', [orders])));
	};
	const old = await start(before);
	await replay.settled(old.client(Orders).open());
	const show = () => replay.settled(adminClient(SagasAdmin, old).show({ id: 'one' }));
	while ((await show()).items[0]?.state !== 'waiting');
	await replay.stop(old);
	const orders = (await start(after)).client(Orders);
	await replay.settled(orders.ship());
	return await replay.settled(orders.invoice());
}

const inCents: Code = async (s) => {
	const quote = await s.step('quote', () => ({ cents: 500 }));
	await s.wait('shipped', z.null());
	return quote.cents;
};

const rejection = { code: 'FLOTILLA_SAGA_INCOMPATIBLE', message: /step 'quote'.*`output`/ };

test('a changed step without `output` rejects the start', async () => {
	const withTax: Code = async (s) => {
		const quote = await s.step('quote', () => ({ net: 420, tax: 80 }));
		await s.wait('shipped', z.null());
		return quote.net + quote.tax;
	};
	await assert.rejects(update(inCents, withTax), rejection);
});

test('so does a saga that reads another shape from an unchanged transaction', async () => {
	let price = (): { cents?: number; net?: number } => ({ cents: 500 });
	const before: Code = async (s) => {
		const quote = await s.tx('quote', () => price());
		price = () => ({ net: 420 });
		await s.wait('shipped', z.null());
		return Number(quote.cents);
	};
	const after: Code = async (s) => {
		const quote = await s.tx('quote', () => price());
		await s.wait('shipped', z.null());
		return Number(quote.net);
	};
	await assert.rejects(update(before, after), rejection);
});

test('comments and another notation are no change', async () => {
	const commented: Code = async (s) => {
		// It's the price of 'today'.
		const quote = await s.step('quote', () => ({ cents: 5e2 }));
		/* Then it waits. */
		await s.wait('shipped', z.null());
		return quote.cents;
	};
	assert.equal(await update(inCents, commented), 500);
});

test('with `output` or an upcaster, changed code continues', async () => {
	const checked: Code = async (s) => {
		const output = z.object({ cents: z.int() });
		const quote = await s.step('quote', () => ({ cents: 600 }), { output });
		await s.wait('shipped', z.null());
		return quote.cents;
	};
	const converted: Code = async (s) => {
		const from: Upcaster = ({ cents }) => ({ euros: Number(cents) / 100 });
		const quote = await s.step('quote', () => ({ euros: 6 }), { from });
		await s.wait('shipped', z.null());
		return quote.euros;
	};
	assert.deepEqual([await update(inCents, checked), await update(inCents, converted)], [500, 5]);
});

test('a step without a result needs no `output`', async () => {
	const before: Code = async (s) => {
		await s.step('charge', () => {});
		await s.wait('shipped', z.null());
		return 1;
	};
	const after: Code = async (s) => {
		await s.step('charge', () => assert.fail('it runs again'));
		await s.wait('shipped', z.null());
		return 2;
	};
	assert.equal(await update(before, after), 2);
});
