import assert from 'node:assert/strict';
import { type Simulation, simulation } from '@flotilla/simulator';
import { Counter } from './app.ts';

/** Gives a warning with any faults, and fails only without them. */
export const wrongClock: Simulation = simulation(
	'wrong clock',
	import.meta.resolve('./app.ts'),
	{ instances: 1, faults: ['clock.offset'] },
	async (world) => {
		const offsetMs = (await world.client(Counter).now()) - Date.now();
		const exclude = ['upload', 'never', 'copy'].map((name) => `counter.${name}`);
		await world.runWorkload({ calls: 20, exclude });
		assert.ok(Math.abs(offsetMs) > 1_000, 'the clock is right');
	},
);
