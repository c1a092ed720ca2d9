import type { Bench } from './harness/bench.ts';
import type { Plan } from './harness/plan.ts';
import type { Subject } from './harness/subject.ts';

async function shopWith(faults: 'none' | 'all', { trials }: Plan): Promise<Subject> {
	const { simulatedShop } = await import('./simulator/simulated-shop.ts');
	// In ten virtual minutes the start of the fleet hardly matters. A smoke run takes ten seconds.
	return simulatedShop(trials > 1 ? 600 : 10, { faults });
}

/** The speed of virtual time in a simulation of the whole shop. */
export const bench: Bench = {
	name: 'simulator',
	url: import.meta.url,
	about: [
		'The whole shop, unchanged, in a simulated world: users, products, orders and payments with three instances each, four database machines and two machines of clients. Customers place two orders a virtual second, and every one of them has come to its end when a run ends. A run is ten virtual minutes; starting its fleet counts. One thread does it all; `flotilla sim` runs as many threads as there are cores.',
		"- **no fault** is the budget's row: everything is traced and hashed, telemetry is on, and nothing fails.\n- **faults** switches on the swarm that `flotilla sim` uses: a random half of all faults in each run. A service that waits for the end of a partition does less in a virtual second, and one that retries does more.",
		'There is no peer in this language: FoundationDB reports about 10 times real time for its simulator, TigerBeetle up to 700 times. Both are compiled, and simulate a database, not the services of others. The profile is flat: SQLite takes a fifth of a run, and no function of our own more than 2 %.',
	],
	unit: 'virtual s/s',
	concurrencies: [1],
	plan: { rounds: 5 },
	latencyUnit: 'ms',
	subjects: [
		{
			id: 'quiet',
			subject: 'Flotilla simulator',
			variant: 'whole shop, 3 instances each, no fault',
			start: (plan) => shopWith('none', plan),
		},
		{
			id: 'hostile',
			subject: 'Flotilla simulator',
			variant: 'whole shop, 3 instances each, faults',
			start: (plan) => shopWith('all', plan),
		},
	],
	own: ['quiet'],
	ratios: [
		{
			name: 'simulator: whole shop, 3 instances each, 2 orders a virtual second, tracing on: virtual over real time',
			of: 'quiet',
			against: 1,
			concurrency: 1,
			atLeast: 300,
		},
		{
			name: 'simulator: the same, orders a real second',
			of: 'quiet',
			against: 0.5,
			concurrency: 1,
			atLeast: 600,
		},
		{
			name: 'simulator: the same with faults, virtual over real time',
			of: 'hostile',
			against: 1,
			concurrency: 1,
		},
	],
	packages: ['flotilla', '@flotilla/simulator', 'zod'],
};
