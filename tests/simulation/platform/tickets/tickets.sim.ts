import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { BoxOffice, SEATS } from './contracts.ts';

const [BUYERS, ROUNDS] = [4, 4];

/** A service on Drizzle, with SQL that only PostgreSQL has. */
export const tickets: Simulation = simulation(
	'each seat is sold once',
	import.meta.resolve('./app.ts'),
	{ forMs: 8_000 },
	async (world) => {
		const sold: { readonly number: number }[] = [];
		world.always('no seat has two tickets', 'box-office', (rows) =>
			assert.deepEqual(
				rows`select seat, array_agg(buyer) as buyers from tickets group by seat having count(*) > 1`,
				[],
			),
		);
		world.eventually('the stored tickets are those that the buyers got', () => {
			const stored = world.rows('box-office')`
				select id, number, seat, luck, sold_at as "soldAt", printed_at as "printedAt" from tickets order by number`;
			assert.equal(stored.length, SEATS);
			assert.deepEqual(
				stored,
				sold.toSorted((left, right) => left.number - right.number),
			);
		});
		await world.times(BUYERS, async (number) => {
			const client = world.client(BoxOffice);
			for (let round = 0; round < ROUNDS; round++) {
				// All buyers come at the next full second.
				await world.sleep(1_000 - (world.nowMs() % 1_000));
				const buyer = `Buyer ${number}-${round}`;
				const sale = await world.retry(() => client.try.sell({ buyer }, { idempotencyKey: buyer }));
				world.sometimes('the show is sold out', !sale.ok);
				if (!sale.ok) continue;
				sold.push(sale.value);
				assert.ok(
					(await world.retry(() => client.search({ text: 'buyer' }))).includes(sale.value.id),
				);
			}
		});
	},
);
