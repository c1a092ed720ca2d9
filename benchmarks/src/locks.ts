import type { Bench } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noExecutable, noPeers, noPostgres, peerVersions, serverVersions } from './load/missing.ts';
import { startWithScratch } from './load/scratch.ts';
import type { LockModule, Store } from './locks/lock-subject.ts';

const concurrencies = [1, 16];
const flotilla = './locks/flotilla.ts';

const missingServers: Readonly<Record<Store, () => string | undefined>> = {
	SQLite: () => undefined,
	PostgreSQL: noPostgres,
	Redis: () => noExecutable('redis-server', 'redis'),
	etcd: () => noExecutable('etcd'),
};

const peers = [
	['advisory lock', 'PostgreSQL', './locks/advisory.ts'],
	['redis-semaphore', 'Redis', './peers/lock/redis-semaphore.mjs'],
	['etcd3', 'etcd', './peers/lock/etcd3.mjs'],
] as const;

function subjectOf(subject: string, store: Store, system: string): BenchSubject {
	return {
		id: system === flotilla ? store : subject,
		group: store,
		subject,
		variant: store,
		missing: () =>
			missingServers[store]() ?? (system.includes('peers') ? noPeers('lock') : undefined),
		start: async () => {
			const { lockSubject } = await import('./locks/lock-subject.ts');
			const module = (await import(system)) as LockModule;
			return startWithScratch(store === 'PostgreSQL', (scratch) =>
				lockSubject(module, store, scratch),
			);
		},
	};
}

/** Taking and releasing a free lock. */
export const bench: Bench = {
	name: 'locks',
	url: import.meta.url,
	about: [
		'An operation takes a free lock and releases it. The server is one process on the same machine, and its CPU time counts. All but Redis and advisory locks write to the disk before they respond.',
		[
			'- **Flotilla** does that inside a command, with validation, tracing and metrics. Each lock has a fencing token and a queue. On Redis and etcd the service has no database.',
			"- **An advisory lock** lives in PostgreSQL's memory and occupies a connection. It has no token, and a holder that stalls keeps it.",
			'- **redis-semaphore** sets one key, and **etcd3** one key with a lease. Neither gives a token or keeps waiters in order.',
		].join('\n'),
	],
	unit: 'locks/s',
	concurrencies,
	plan: { rounds: 3, roundMs: 600 },
	latencyUnit: 'ms',
	subjects: [
		subjectOf('Flotilla', 'SQLite', flotilla),
		...peers.flatMap(([peer, store, system]) => [
			subjectOf('Flotilla', store, flotilla),
			subjectOf(peer, store, system),
		]),
	],
	own: Object.keys(missingServers),
	ratios: peers.flatMap(([against, of]) =>
		concurrencies.map((concurrency) => ({
			name: `locks a second on ${of}, against ${against}, ${concurrency} in flight`,
			of,
			against,
			concurrency,
		})),
	),
	engines: ['postgres', 'redis', 'etcd', 'lock-peers'],
	packages: ['flotilla'],
	otherVersions: async () => ({
		...(await serverVersions()),
		...peerVersions('lock', ['etcd3', 'redis-semaphore']),
	}),
};
