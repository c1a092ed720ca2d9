import type { Bench } from './harness/bench.ts';
import { noPostgres, serverVersions } from './load/missing.ts';

const delaysMs = [0, 2, 20];

const variantOf = (instances: number, delayMs: number): string =>
	`${instances === 1 ? '1 instance' : `${instances} instances`}, ${delayMs} ms away`;

/** One service on one PostgreSQL server, by the number of instances and the distance to the server. */
export const bench: Bench = {
	name: 'scale',
	url: import.meta.url,
	about: [
		'A command inserts a row and emits an event with a new ordering key. A subscriber in another service inserts a row for each event. Every instance is a process that runs both services and 64 callers, and all share one PostgreSQL server. For 2 and 20 ms, a proxy delays each response of the server.',
		'One operation is a batch of 2,000 commands, and ends when the subscriber has committed the last event. The latencies are those of a whole batch. CPU includes the callers, the proxy and the server.',
		'The instances, the proxy and the server share the cores of one machine. Once those are busy, more instances cannot add throughput.',
	],
	unit: 'deliveries/s',
	concurrencies: [1],
	plan: { rounds: 3, roundMs: 500, warmUpMs: 4_000 },
	latencyUnit: 'ms',
	isSequential: true,
	subjects: delaysMs.flatMap((delayMs) =>
		[1, 2, 4].map((instances) => ({
			id: variantOf(instances, delayMs),
			subject: 'Flotilla',
			variant: variantOf(instances, delayMs),
			start: async (plan) =>
				(await import('./scale/scale-subject.ts')).scaleSubject(instances, delayMs, plan),
			missing: noPostgres,
		})),
	),
	own: [],
	ratios: delaysMs.map((delayMs) => ({
		name: `deliveries a second, 4 instances over 1, ${delayMs} ms away`,
		of: variantOf(4, delayMs),
		against: variantOf(1, delayMs),
		concurrency: 1,
	})),
	observed: {
		title: 'Commands and shares',
		about: [
			'The rate at which commands return, and the share of the events that the busiest instance handles: the medians of the last batches. With 4 instances, the budget for that share is 35 %.',
		],
	},
	engines: ['postgres'],
	packages: ['flotilla'],
	otherVersions: serverVersions,
};
