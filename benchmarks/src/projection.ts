import { againstEmmett, ofEventStores, subjectOf, systems } from './event-store/systems.ts';
import { rebuilds } from './event-store/workloads.ts';
import type { Bench } from './harness/bench.ts';

/** A projection is built again from its events. */
export const bench: Bench = {
	...ofEventStores,
	name: 'projection',
	url: import.meta.url,
	about: [
		'A projection counts 10,000 events by 100 products, with the same prepared statement for each event in both systems. Each operation builds it from nothing and checks its sum; the latencies are those of a whole build. Batches have 512 events, and commit with their cursor.',
		'**Flotilla** validates each event, builds beside the live tables and changes over. **Emmett** truncates its table; its delay between batches is set to 0.',
	],
	concurrencies: [1],
	subjects: systems.map((system) => subjectOf(system, rebuilds)),
	ratios: againstEmmett('events a second into a projection', 1, 3),
};
