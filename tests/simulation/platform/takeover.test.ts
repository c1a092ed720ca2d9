import assert from 'node:assert/strict';
import { test } from 'node:test';
import { simulate, type World } from '@flotilla/simulator';
import { GiftCards, Orders, Wallets } from '@shop/contracts';

const shop = import.meta.resolve('../../../examples/shop/app/src/app.ts');
const principalOf = (subject: string) => ({ subject, issuer: 'shop', scopes: ['user'] });

/** Runs a scenario without other faults, once for each of the two instances of a service. */
async function forEachInstance(
	service: string,
	scenario: (world: World, instance: string) => Promise<void>,
): Promise<void> {
	const one = { users: 1, products: 1, orders: 1, payments: 1, cards: 1, wallets: 1, visits: 1 };
	const options = { seed: 1, instances: { ...one, [service]: 2 }, faults: 'none' } as const;
	for (const instance of [`${service}-1`, `${service}-2`]) {
		const { failures } = await simulate(shop, options, (world) => scenario(world, instance));
		assert.deepEqual(failures, []);
	}
}

test('a read waits for its projection until another instance has taken it over', async () => {
	await forEachInstance('orders', async (world, instance) => {
		const orders = world.client(Orders, { principal: principalOf('ada') });
		await orders.list({});
		await world.sleep(3_400);
		world.faults.crash(instance);
		await orders.place({ lines: [{ sku: 'COF-001', quantity: 1 }] });
		assert.equal((await orders.list({})).items.length, 1);
	});
});

test('a two-phase commit that loses a participant runs again with another instance', async () => {
	await forEachInstance('cards', async (world, instance) => {
		const codes: string[] = [];
		while (codes.length < 20)
			codes.push((await world.client(GiftCards).issue({ amountMinor: 500 })).code);
		const redeem = async (): Promise<void> => {
			const code = codes.pop() as string;
			const wallets = world.client(Wallets, { principal: principalOf(code) });
			assert.equal((await wallets.redeem({ code })).balance.amountMinor, 500);
		};
		// The first calls open the connections. The others are in flight when the instance ends.
		await world.times(10, redeem);
		world.faults.pause(instance, 1_000);
		await Promise.all([
			world.times(10, redeem),
			world.sleep(500).then(() => world.faults.crash(instance)),
		]);
	});
});
