import type { Way } from './consensus/flotilla.ts';
import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject, Subject } from './harness/subject.ts';
import { noPostgres, serverVersions, versionOf } from './load/missing.ts';
import { startWithScratch } from './load/scratch.ts';

const concurrencies = [1, 64];
const etcd = process.env.FLOTILLA_ETCD;

function inDirectory(open: (directory: string) => Promise<Subject>): BenchSubject['start'] {
	return () => startWithScratch(false, ({ directory }) => open(directory));
}

function flotilla(words: string, way: Way): BenchSubject {
	const group = way.command === 'put' ? 'put' : 'three writes';
	const variant = `${group}, ${words}`;
	return {
		id: variant,
		group,
		subject: 'Flotilla',
		variant,
		start: inDirectory(async (directory) =>
			(await import('./consensus/flotilla.ts')).open(directory, way),
		),
		...(way.databases === 'postgres' && { missing: noPostgres }),
	};
}

function against(group: string, other: string, atLeast?: number): Ratio[] {
	return concurrencies.map((concurrency) => ({
		name: `${group}, Raft against ${other}, ${concurrency} in flight`,
		of: `${group}, Raft`,
		against: `${group}, ${other}`,
		concurrency,
		...(atLeast && concurrency === 64 && { atLeast }),
	}));
}

/** Replicated databases beside etcd, one SQLite, and PostgreSQL with a synchronous standby. */
export const bench: Bench = {
	name: 'consensus',
	url: import.meta.url,
	about: [
		'Callers in a separate process write new keys with 256 bytes each. They call the leader over the wire, and every response follows the syncs of a majority. All members share one machine and one disk, so the results show the cost in CPU and syncs, and none of a network. CPU time includes the callers. After each round, the stored keys must be as many as the responses.',
		[
			'- **put**: one row in `replicated()` databases of three members, through a whole command of a service. etcd has three members and its default settings; its callers speak gRPC without a library.',
			'- **three writes**: a command with three rows and its idempotency record. The same service also runs as one process on one SQLite, which survives no lost disk, and on PostgreSQL with a synchronous standby, which has no automatic failover.',
		].join('\n'),
	],
	unit: 'commands/s',
	concurrencies,
	plan: { rounds: 5, roundMs: 600, warmUpMs: 4_000 },
	latencyUnit: 'ms',
	subjects: [
		flotilla('Raft', { command: 'put', databases: 'raft' }),
		{
			id: 'put, etcd',
			group: 'put',
			subject: 'etcd',
			variant: 'put',
			start: inDirectory(async (directory) =>
				(await import('./consensus/etcd.ts')).open(directory),
			),
			missing: () => (etcd ? undefined : 'there is no etcd (as root: npm run engines -- etcd)'),
		},
		flotilla('Raft', { command: 'writeThree', databases: 'raft' }),
		flotilla('Raft, at all members', { command: 'writeThree', databases: 'raft', isSpread: true }),
		flotilla('one SQLite', { command: 'writeThree', databases: 'sqlite' }),
		flotilla('PostgreSQL with a standby', { command: 'writeThree', databases: 'postgres' }),
	],
	own: ['put, Raft', 'three writes, Raft'],
	ratios: [
		...against('put', 'etcd', 1),
		...against('three writes', 'one SQLite'),
		...against('three writes', 'PostgreSQL with a standby'),
	],
	observed: {
		title: 'After a kill of the leader',
		about: [
			'The time from `kill -9` to the first acknowledged write, in one trial. It is mostly a random election timeout: by default 0.5 to 1 s here, and 1 to 2 s in etcd.',
		],
	},
	engines: ['postgres', 'etcd'],
	packages: ['flotilla'],
	otherVersions: async () => ({
		...(await serverVersions()),
		etcd: etcd && versionOf(etcd, '--version'),
	}),
};
