import type { Bench } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noPostgres, serverVersions } from './load/missing.ts';
import type { Setup } from './scale/scale-subject.ts';

const delaysMs = [0, 2, 20];

const variantOf = (instances: number, delayMs: number): string =>
	`${instances === 1 ? '1 instance' : `${instances} instances`}, ${delayMs} ms away`;

const slowFlush = { instances: 6, delayMs: 0, flushMs: 10, callers: 1, commands: 240 };
const [withEvent, withoutEvent] = [
	'6 instances, flush of 10 ms',
	'6 instances, flush of 10 ms, no event',
];

const subjectOf = (variant: string, setup: Setup): BenchSubject => ({
	id: variant,
	subject: 'Flotilla',
	variant,
	start: async (plan) => (await import('./scale/scale-subject.ts')).scaleSubject(setup, plan),
	missing: noPostgres,
});

/** One service on one PostgreSQL server, by the number of instances and the distance to the server. */
export const bench: Bench = {
	name: 'scale',
	url: import.meta.url,
	about: [
		'A command inserts a row and emits an event with a new ordering key. A subscriber in another service inserts a row for each event. Every instance is a process that runs both services and 64 callers, and all share one PostgreSQL server. For 2 and 20 ms, a proxy delays each response of the server.',
		'One operation is a batch of 2,000 commands, and ends when the subscriber has committed the last event. The latencies are those of a whole batch. CPU includes the callers, the proxy and the server.',
		'In the rows with a flush of 10 ms, `commit_delay` stands for a synchronous standby. Each instance has one caller, so commands share no commit, and a batch has 1,200 commands. The row without an event counts commands.',
		'The instances, the proxy and the server share the cores of one machine. Once those are busy, more instances cannot add throughput.',
	],
	unit: 'deliveries/s',
	concurrencies: [1],
	plan: { rounds: 3, roundMs: 500, warmUpMs: 4_000 },
	latencyUnit: 'ms',
	isSequential: true,
	subjects: [
		...delaysMs.flatMap((delayMs) =>
			[1, 2, 4].map((instances) =>
				subjectOf(variantOf(instances, delayMs), {
					instances,
					delayMs,
					command: 'add',
					callers: 64,
					commands: 400,
				}),
			),
		),
		subjectOf(withEvent, { ...slowFlush, command: 'add' }),
		subjectOf(withoutEvent, { ...slowFlush, command: 'addQuietly' }),
	],
	own: [],
	ratios: [
		...delaysMs.map((delayMs) => ({
			name: `deliveries a second, 4 instances over 1, ${delayMs} ms away`,
			of: variantOf(4, delayMs),
			against: variantOf(1, delayMs),
			concurrency: 1,
		})),
		{
			name: 'commands with an event over those without, 6 instances, flush of 10 ms',
			of: withEvent,
			against: withoutEvent,
			concurrency: 1,
			atLeast: 0.8,
		},
	],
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
