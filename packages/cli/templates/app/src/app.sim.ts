// `npm run sim` runs this: many customers, while machines crash and the network fails.
import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { Cards } from './contracts.ts';

/** Few cards for many tills, so that sales compete. */
const CARDS = ['ada', 'grace', 'edsger'];
const TILLS = 4;
const SALES_EACH = 8;

export const openingDay: Simulation = simulation(
	'tills sell coffee',
	import.meta.resolve('./app.ts'),
	{ instances: 3 },
	async (world) => {
		/** The balance of each card according to the responses that the tills got. */
		const reported = new Map(CARDS.map((card) => [card, 0]));
		const change = (card: string, byMinor: number) => {
			reported.set(card, (reported.get(card) ?? 0) + byMinor);
		};

		// An invariant: checked after each transaction that the service commits.
		world.always('no card is overdrawn', 'cards', (rows) => {
			assert.deepEqual(rows`select * from cards where balance_minor < 0`, []);
		});

		// Checked once at the end, after all tills have finished and all faults are repaired.
		world.eventually('each acknowledged sale counts, and counts once', () => {
			for (const [card, balanceMinor] of reported) {
				const [row] = world.rows('cards')`select * from cards where card = ${card}`;
				assert.equal(row?.balance_minor ?? 0, balanceMinor, card);
			}
		});

		await world.times(TILLS, async (till) => {
			const cards = world.client(Cards);
			for (let sale = 0; sale < SALES_EACH; sale++) {
				await world.sleep(world.random.next() * 2_000);
				const card = CARDS[Math.floor(world.random.next() * CARDS.length)] ?? 'ada';
				const amountMinor = 100 + Math.floor(world.random.next() * 400);
				// The till retries under the same idempotency key until it gets a response, so a sale
				// counts once.
				const idempotencyKey = `till-${till}-sale-${sale}`;
				if (world.random.next() < 0.3) {
					await world.retry(() => cards.topUp({ card, amountMinor }, { idempotencyKey }));
					change(card, amountMinor);
					continue;
				}
				const paid = await world.retry(() =>
					cards.try.pay({ card, amountMinor }, { idempotencyKey }),
				);
				if (paid.ok) {
					change(card, -amountMinor);
					const { balanceMinor } = await world.retry(() => cards.get({ card }));
					assert.ok(balanceMinor >= 0, `${card} has ${balanceMinor}`);
				}
				// Must happen in at least one run. Otherwise the simulation does not test it.
				world.sometimes('a card is empty', !paid.ok);
				world.sometimes('a sale is paid', paid.ok);
			}
		});
	},
);
