// `npm run sim` runs this: concurrent callers, while machines crash and the network fails.
import { type Simulation, simulation } from '@flotilla/simulator';

export const openingDay: Simulation = simulation(
	'tills sell coffee',
	import.meta.resolve('./app.ts'),
	{ instances: 3 },
	async (world) => {
		// An invariant: no commit of the service `cards` may leave such a row.
		world.always('no card is overdrawn', 'cards', 'select * from cards where balance_minor < 0');

		// Generates calls from the contracts, also for the services that you add.
		await world.runWorkload();
	},
);
