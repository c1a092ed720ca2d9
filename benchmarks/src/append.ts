import {
	againstEmmett,
	emmett,
	ofEventStores,
	type System,
	subjectOf,
	systems,
} from './event-store/systems.ts';
import { appends } from './event-store/workloads.ts';
import type { Bench } from './harness/bench.ts';

const floor: System = {
	id: 'sqlite',
	subject: 'node:sqlite',
	variant: 'group commit by hand',
	onPostgres: false,
	module: import.meta.resolve('./event-store/sqlite.ts'),
};
const handler: System = { ...emmett, id: 'handler', variant: 'PostgreSQL, command handler' };

/** One event into an event store. */
export const bench: Bench = {
	...ofEventStores,
	name: 'append',
	url: import.meta.url,
	about: [
		'Each caller appends one event to a new stream, and waits for its fsync. After each round, the database must have exactly these events.',
		[
			'- **Flotilla** runs a whole command: it validates, loads the aggregate, decides, and commits the event with its hash, the head of the stream and an idempotency record. Tracing and metrics are on.',
			'- **Emmett** calls `appendToStream`, without validation or idempotency. Its **command handler** loads the stream first, as Flotilla does.',
			'- **node:sqlite** is the floor: one row with one index, and one commit for all callers that wait.',
		].join('\n'),
	],
	concurrencies: [1, 64],
	plan: { rounds: 5, roundMs: 800, warmUpMs: 3_000 },
	subjects: [
		...systems.map((system) => subjectOf(system, appends)),
		subjectOf(handler, { ...appends, use: 'commands' }),
		subjectOf(floor, appends),
	],
	ratios: [
		...againstEmmett('appends a second, 64 callers', 64, 1.5),
		{
			name: 'appends a second, 64 callers, against node:sqlite',
			of: 'flotilla',
			against: 'sqlite',
			concurrency: 64,
		},
	],
};
