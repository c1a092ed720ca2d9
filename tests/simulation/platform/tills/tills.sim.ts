import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { tillsWith } from './tills.ts';

const versions = {
	old: import.meta.resolve('./euros.ts'),
	new: import.meta.resolve('./cents.ts'),
};

/** Sales continue while a version that stores cents replaces one that stores euros, with rollbacks on the way. */
export const units: Simulation = simulation(
	'a change of unit is converted once',
	versions,
	{ instances: 2, forMs: 12_000 },
	async (world) => {
		const tills = world.client(tillsWith([]));
		let cents = 0;
		for (let euros = 1; euros <= 12; euros++) {
			const id = `sale-${euros}`;
			await world.retry(() => tills.sell({ id, euros }, { idempotencyKey: id }));
			cents += euros * 100;
			assert.deepEqual(
				await world.retry(() => tills.total()),
				{ cents },
				'the till has every cent',
			);
			await world.sleep(1_000);
		}
		world.eventually('the books have every cent, from events and from jobs', () => {
			const sums = world.rows('books')`select sum(cents) as cents from entries group by source`;
			assert.deepEqual(
				sums.map((sum) => sum.cents),
				[cents, cents],
			);
		});
		await world.healed();
	},
);
