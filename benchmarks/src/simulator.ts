import type { SimulateOptions } from '@flotilla/simulator';
import type { Bench } from './harness/bench.ts';
import type { Plan } from './harness/plan.ts';
import type { Subject } from './harness/subject.ts';

/** The duration of a usual scenario, and one in which the start of the fleet hardly matters. */
const SHORT_SECONDS = 30;
const LONG_SECONDS = 600;

async function shopWith(
	options: Pick<SimulateOptions, 'faults' | 'instances'>,
	seconds: number,
	{ trials }: Plan,
): Promise<Subject> {
	const { simulatedShop } = await import('./simulator/simulated-shop.ts');
	// A smoke run lasts for one order of each customer.
	return simulatedShop(trials > 1 ? seconds : 2, options);
}

/** The cost of a seed, and the speed of virtual time, in a simulation of the whole shop. */
export const bench: Bench = {
	name: 'simulator',
	url: import.meta.url,
	about: [
		'The whole shop, unchanged, in a simulated world: users, products, orders and payments with three instances each, four database machines and a machine of clients. Customers place two orders a virtual second, and every one of them has come to its end when a run ends. Starting the fleet counts. One thread does it all; `flotilla sim` runs as many threads as there are cores.',
		'- **30 s** lasts as long as a usual scenario, so it gives the seeds in a minute of CPU time. The time includes the threads of the compiler and the collector. The other runs are ten virtual minutes.\n- **no fault**: everything is traced and hashed, telemetry is on, and nothing fails.\n- **faults** switches on the swarm that `flotilla sim` uses: a random half of all faults in each run. A service that waits for the end of a partition does less in a virtual second, and one that retries does more. The scenario retries an event that has failed by crashes, as an operator would.\n- **one process** has embedded databases, so it needs no polls, leases or messages between services. It is the floor for the fleet.',
		'There is no peer in this language: FoundationDB reports about 10 times real time for its simulator, TigerBeetle up to 700 times. Both are compiled, and simulate a database, not the services of others. The profile is flat: SQLite takes a quarter of a long run, and no function of our own more than 2 %. These ratios compare with the clock, so they follow the machine: slow ones miss the budget by far.',
	],
	unit: 'virtual s/s',
	concurrencies: [1],
	plan: { rounds: 5 },
	latencyUnit: 'ms',
	subjects: [
		{
			id: 'short',
			subject: 'Flotilla simulator',
			variant: 'whole shop, 3 instances each, no fault, 30 s',
			start: (plan) => shopWith({ faults: 'none' }, SHORT_SECONDS, plan),
		},
		{
			id: 'quiet',
			subject: 'Flotilla simulator',
			variant: 'whole shop, 3 instances each, no fault',
			start: (plan) => shopWith({ faults: 'none' }, LONG_SECONDS, plan),
		},
		{
			id: 'hostile',
			subject: 'Flotilla simulator',
			variant: 'whole shop, 3 instances each, faults',
			start: (plan) => shopWith({ faults: 'all' }, LONG_SECONDS, plan),
		},
		{
			id: 'alone',
			subject: 'Flotilla simulator',
			variant: 'whole shop, one process, no fault',
			start: (plan) => shopWith({ faults: 'none', instances: 'one process' }, LONG_SECONDS, plan),
		},
	],
	own: [],
	ratios: [
		{
			name: 'simulator: whole shop, 3 instances each, a scenario of 30 virtual seconds: seeds a CPU minute',
			of: 'short',
			// An operation is a virtual second, so this is its share of a minute in microseconds.
			against: 60_000_000 / SHORT_SECONDS,
			metric: 'cpuUsPerOp',
			concurrency: 1,
			isRate: true,
		},
		{
			name: 'simulator: whole shop, 3 instances each, 2 orders a virtual second, tracing on: virtual over real time',
			of: 'quiet',
			against: 1,
			concurrency: 1,
			atLeast: 150,
		},
		{
			name: 'simulator: the same, orders a real second',
			of: 'quiet',
			against: 0.5,
			concurrency: 1,
			isRate: true,
		},
		{
			name: 'simulator: the same with faults, virtual over real time',
			of: 'hostile',
			against: 1,
			concurrency: 1,
		},
		{
			name: 'simulator: the same orders in one process, without faults, virtual over real time',
			of: 'alone',
			against: 1,
			concurrency: 1,
		},
	],
	packages: ['flotilla', '@flotilla/simulator', 'zod'],
};
