import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { SEATS, Seats } from './app.ts';

/** A write that has always changed one row changes none, in the middle of a group. */
export const seats: Simulation = simulation(
	'the last seat is sold once',
	import.meta.resolve('./app.ts'),
	{ instances: 2, clients: 1, forMs: 5_000 },
	async (world) => {
		const { buy } = world.client(Seats);
		let sold = 0;
		await world.times(20, async (buyer) => {
			for (let attempt = 0; ; attempt++) {
				if (!(await world.retry(() => buy(undefined, { idempotencyKey: `${buyer}-${attempt}` }))))
					return;
				sold++;
				assert.ok(sold <= SEATS, 'a seat was sold twice');
			}
		});
		assert.equal(sold, SEATS);
	},
);
