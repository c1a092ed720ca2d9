import assert from 'node:assert/strict';
import { GiftCards } from '@shop/contracts';
import { eventually, type TestShop } from './testing-shop.ts';

/** The behaviour of wallets, which must be the same on every database. */
export const walletScenarios: Readonly<Record<string, (shop: TestShop) => Promise<void>>> = {
	'credit pays before cash, and a cancellation gives it back': async (shop) => {
		const ada = shop.customer('ada');
		const money = async () => [
			(await ada.wallet.get()).balance.amountMinor,
			await shop.cashMinor(),
		];
		await ada.wallet.redeem(await shop.fleet.client(GiftCards).issue({ amountMinor: 1_000 }));
		const { id } = await ada.order('COF-001', 1);
		assert.deepEqual(await money(), [0, 890]);
		await ada.cancel({ id });
		await eventually(async () => assert.deepEqual(await money(), [1_000, 0]));
	},

	'a card that a full wallet rejects keeps its value, for one other customer': async (shop) => {
		const issue = () => shop.fleet.client(GiftCards).issue({ amountMinor: 50_000 });
		const { wallet } = shop.customer('ada');
		await wallet.redeem(await issue());
		await wallet.redeem(await issue());
		const card = await issue();
		await assert.rejects(wallet.redeem(card), { code: 'walletFull' });
		const results = await Promise.all(
			['bob', 'eve'].map((name) => shop.customer(name).wallet.try.redeem(card)),
		);
		const ends = results.map((one) => (one.ok ? one.value.balance.amountMinor : one.error.code));
		assert.deepEqual(ends.toSorted(), [50_000, 'invalidCard']);
	},
};
