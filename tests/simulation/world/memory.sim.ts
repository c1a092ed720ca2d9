import { type Simulation, simulation } from '@flotilla/simulator';
import { Bank } from '../platform/bank/contracts.ts';

/** The shortest possible run, so that a test can run many. */
export const short: Simulation = simulation(
	'a few transfers',
	import.meta.resolve('../platform/bank/app.ts'),
	{ instances: 1, clients: 1, forMs: 2_000 },
	async (world) => {
		const bank = world.client(Bank);
		for (let count = 0; count < 4; count++) {
			const transfer = { from: 'ada', to: 'bob', amount: 1 };
			const idempotencyKey = `${count}`;
			await world.retry(() => bank.try.transfer(transfer, { idempotencyKey }));
		}
	},
);
