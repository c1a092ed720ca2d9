import assert from 'node:assert/strict';
import { euros, GiftCards } from '@shop/contracts';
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
		const paid = { credit: euros(1_000), cash: euros(890) };
		assert.deepEqual(await ada.payment({ id }), paid);
		await assert.rejects(shop.customer('eve').payment({ id }), { code: 'notFound' });
		await ada.cancel({ id });
		await eventually(async () => assert.deepEqual(await money(), [1_000, 0]));
		assert.deepEqual(await ada.payment({ id }), paid);
	},

	'the payment limit counts only the part that credit does not pay': async (shop) => {
		const ada = shop.customer('ada');
		const redeem = async (amountMinor: number) =>
			ada.wallet.redeem(await shop.fleet.client(GiftCards).issue({ amountMinor }));
		// The machine costs 1 899.00, so this leaves one cent too much.
		await redeem(50_000);
		await redeem(39_899);
		const { id, reason } = await ada.order('COF-011', 1);
		assert.equal(reason, 'declined');
		assert.deepEqual(await ada.payment({ id }), { credit: euros(0), cash: euros(0) });
		assert.deepEqual(await redeem(1), { balance: euros(89_900) });
		assert.equal((await ada.order('COF-011', 1)).status, 'confirmed');
		assert.equal(await shop.cashMinor(), 100_000);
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
