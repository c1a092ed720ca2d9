import assert from 'node:assert/strict';
import { type Simulation, simulation, type World } from '@flotilla/simulator';
import { euros, GiftCards, Orders, Payments, Wallets } from '@shop/contracts';
import { principalOf } from './testing-customers.ts';
import { confirmedOrders, replayedOrders, totalMinorOf } from './testing-replay.ts';
import { checkoutsEnd, neverWrong } from './testing-rules.ts';

const CARDS = 6;
/** A wallet has room for two of them. */
const CARD_MINOR = 40_000;

/** Two customers try to redeem each card at the same time, and pay with their credit. */
export const giftCards: Simulation = simulation(
	'gift cards are redeemed once',
	import.meta.resolve('./app.ts'),
	{ instances: { users: 1, products: 1, orders: 1, visits: 1 }, forMs: 15_000 },
	async (world) => {
		neverWrong(world);
		checkoutsEnd(world);
		let redeemed = 0;
		world.eventually('the value of each card is on it, in a wallet, or spent', () => {
			const [cards] = world.rows('cards')`select count(*) as number from cards`;
			const [credit] = world.rows('payments')`
				select (select coalesce(sum(balance_minor), 0) from credits)
					+ (select coalesce(sum(amount_minor), 0) from entries where account = 'credit') as minor`;
			assert.deepEqual([cards?.number, credit?.minor], [CARDS - redeemed, redeemed * CARD_MINOR]);
		});
		await world.times(CARDS, async (card) => {
			await world.sleep(world.random.next() * 12_000);
			const { code } = await world.retry(() =>
				world.client(GiftCards).issue({ amountMinor: CARD_MINOR }, { idempotencyKey: `${card}` }),
			);
			await world.times(2, async (number) => {
				if (await redeemAndOrder(world, `customer-${number}`, code)) redeemed++;
			});
		});
	},
);

/** In a choreography a rejection commits, so no rollback gives back the credit of a declined order. */
export const credit: Simulation = simulation(
	'credit pays only for confirmed orders',
	import.meta.resolve('./app-by-events.ts'),
	{ instances: 'one process', forMs: 5_000 },
	async (world) => {
		neverWrong(world);
		world.eventually('the credit lacks the price of the confirmed orders', () => {
			assert.ok(replayedOrders(world).every(({ status }) => status !== 'pending'));
			const [left] = world.rows('payments')`select balance_minor from credits`;
			assert.equal(left?.balance_minor, CARD_MINOR - totalMinorOf(confirmedOrders(world)));
		});
		const deposit = { userId: 'ada', amount: euros(CARD_MINOR) };
		await world.retry(() => world.client(Payments).deposit(deposit, { idempotencyKey: 'ada' }));
		const orders = world.client(Orders, { principal: principalOf('ada', 'user') });
		await world.times(6, async (number) => {
			await world.sleep(world.random.next() * 4_000);
			// Every third order is too dear.
			const lines = [{ sku: number % 3 === 0 ? 'COF-011' : 'COF-001', quantity: 1 }];
			const options = { idempotencyKey: `${number}` };
			const { id } = await world.retry(() => orders.place({ lines }, options));
			await world.sleep(world.random.next() * 500);
			if (number % 2 === 1) await world.retry(() => orders.try.cancel({ id }));
		});
	},
);

/** Returns whether the customer got the value of the card. */
async function redeemAndOrder(world: World, customer: string, code: string): Promise<boolean> {
	const principal = principalOf(customer, 'user');
	const [wallets, orders] = [
		world.client(Wallets, { principal }),
		world.client(Orders, { principal }),
	];
	const options = { idempotencyKey: code };
	const result = await world.retry(() => wallets.try.redeem({ code }, options));
	world.sometimes('a wallet is full', !result.ok && result.error.code === 'walletFull');
	if (!result.ok) return false;
	const lines = [{ sku: 'COF-001', quantity: 1 }];
	const { id } = await world.retry(() => orders.place({ lines }, options));
	await world.sleep(world.random.next() * 500);
	if (world.random.next() < 0.5) await world.retry(() => orders.cancel({ id }));
	await world.retry(() => wallets.get());
	return true;
}
