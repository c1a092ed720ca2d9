import type { Bench } from './harness/bench.ts';
import { noPostgres, serverVersions } from './load/missing.ts';
import type { ShardsVariant } from './shards/shards-subject.ts';

const CALLERS = 64;

const variants: Readonly<Record<string, ShardsVariant>> = {
	'not sharded': { shards: 1, isSharded: false, isServerBound: false },
	'1 shard': { shards: 1, isSharded: true, isServerBound: false },
	'1 shard, slow server': { shards: 1, isSharded: true, isServerBound: true },
	'4 shards, slow servers': { shards: 4, isSharded: true, isServerBound: true },
};

/** One service on one or four PostgreSQL servers. */
export const bench: Bench = {
	name: 'shards',
	url: import.meta.url,
	about: [
		'A command of one of 400 tenants inserts a row and emits an event. Each shard has its own PostgreSQL server and one process, and the callers are in a further process.',
		'The servers share the cores of one machine, so a slow server is made the limit in another way: each flush takes 40 ms, no commands share a commit, and a process has five connections. With a faster flush, the cores would limit four shards. This shows whether the shards wait for each other, not what a real server can do.',
	],
	unit: 'commands/s',
	concurrencies: [CALLERS],
	// The first call of a tenant writes to the map.
	plan: { rounds: 3, roundMs: 5_000, warmUpMs: 4_000, warmUpOperations: 800 },
	latencyUnit: 'ms',
	subjects: Object.entries(variants).map(([variant, options]) => ({
		id: variant,
		subject: 'Flotilla',
		variant,
		start: async () => (await import('./shards/shards-subject.ts')).shardsSubject(options),
		missing: noPostgres,
	})),
	own: [],
	ratios: [
		{
			name: 'commands a second, 1 shard over not sharded',
			of: '1 shard',
			against: 'not sharded',
			concurrency: CALLERS,
		},
		{
			name: 'commands a second on slow servers, 4 shards over 1',
			of: '4 shards, slow servers',
			against: '1 shard, slow server',
			concurrency: CALLERS,
			aim: 3.5,
		},
	],
	observed: {
		title: 'A move',
		about: [
			'The pause of a tenant with 100,000 rows of 200 bytes that moves between two idle shards.',
		],
	},
	engines: ['postgres'],
	packages: ['flotilla'],
	otherVersions: serverVersions,
};
