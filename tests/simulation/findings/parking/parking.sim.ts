import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { Parking } from './contracts.ts';

/** Drivers hold a spot for some time, then take it. A confirmed spot must stay theirs. */
export const parking: Simulation = simulation(
	'no driver loses a confirmed spot',
	import.meta.resolve('./app.ts'),
	{ instances: 3, forMs: 60_000 },
	async (world) => {
		const takers = new Map<string, string>();
		world.always('each confirmed spot keeps its driver', 'parking', (rows) => {
			for (const [spot, by] of takers) {
				const [row] = rows`select taken_by from spots where spot = ${spot}`;
				assert.equal(row?.taken_by, by, spot);
			}
		});
		await world.times(6, async (number) => {
			const client = world.client(Parking);
			const by = `driver-${number}`;
			for (let attempts = 0; world.nowMs() < 60_000; attempts++) {
				await world.sleep(world.random.next() * 400);
				// All drivers want the same spot until it is taken.
				const spot = `spot-${takers.size}`;
				const key = `${by}-${attempts}`;
				const held = await world.retry(() =>
					client.try.hold({ spot, by }, { idempotencyKey: `hold-${key}` }),
				);
				world.sometimes('another driver holds the spot', !held.ok);
				if (!held.ok) continue;
				// A hold lasts ten seconds. Bugs show when it expires, so the driver confirms around that
				// time.
				await world.sleep(9_900 + world.random.next() * 150);
				const confirmed = await world.retry(() =>
					client.try.confirm({ spot, by }, { idempotencyKey: `confirm-${key}` }),
				);
				world.sometimes('a hold expires', !confirmed.ok);
				if (confirmed.ok) takers.set(spot, by);
			}
		});
	},
);
