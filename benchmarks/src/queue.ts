import type { Bench, Ratio } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noExecutable, noPeers, noPostgres, peerVersions, serverVersions } from './load/missing.ts';
import { startWithScratch } from './load/scratch.ts';
import type { QueueModule } from './queue/messages.ts';

const concurrencies = [1, 16, 64];

/** The other queues on PostgreSQL: their names by id, which is also their package and their module. */
const postgresPeers = { 'pg-boss': 'pg-boss', 'graphile-worker': 'Graphile Worker' };

function subjectOf(listed: Omit<BenchSubject, 'start'>, system: string): BenchSubject {
	const onPostgres = listed.id === 'postgres' || listed.id in postgresPeers;
	return {
		...listed,
		start: async () => {
			const { queueSubject } = await import('./queue/messages.ts');
			const module = (await import(system)) as QueueModule;
			return startWithScratch(onPostgres, (scratch) => queueSubject(module, scratch));
		},
	};
}

function ratiosOf(
	of: string,
	{ against, title, atLeast }: { against: string; title: string; atLeast: number },
): readonly Ratio[] {
	return concurrencies.map((concurrency) => ({
		name: `messages a second, ${title}, ${concurrency} in flight`,
		of,
		against,
		concurrency,
		// With one in flight, the two commits on the disk decide.
		atLeast: concurrency === 1 ? undefined : atLeast,
	}));
}

const flotilla = import.meta.resolve('./queue/flotilla.ts');

/** A message from a producer through a durable queue to its consumer. */
export const bench: Bench = {
	name: 'queue',
	url: import.meta.url,
	about: [
		'A producer sends a message, and a consumer in the same process handles it. The operation ends when the message is on the disk and has been handled. Up to 64 messages are handled at once. A message whose handler fails comes again, and one may be handled twice after a crash.',
		[
			'- **Flotilla** enqueues a job from a command. The job commits together with all other changes of the command, its idempotency key and its result. Tracing, metrics and validation are on.',
			'- **BullMQ** adds a job to Redis with `appendfsync always`: Redis writes to the disk before it responds. The job is not part of any transaction of the producer, so a crash between the two loses one of them. Redis runs as a separate process, which counts.',
			'- **pg-boss** inserts a job in its own transaction. Notifications wake its worker, which fetches and completes batches of up to 64, and fetches again at once after a full one.',
			'- **Graphile Worker** adds a job in its own transaction, with the batching that its documentation recommends for throughput: a local queue of 500, and completions in batches without a delay.',
		].join('\n'),
		'The PostgreSQL rows share one server with `fsync` and `synchronous_commit` on, each with its own database. The processes that serve a row count. Each has a pool of 10 connections, its default; 25 did not make the peers faster. The budget is the rate of the faster peer, so both ratios must reach 1x.',
	],
	unit: 'messages/s',
	concurrencies,
	plan: { rounds: 5, roundMs: 1_000 },
	latencyUnit: 'ms',
	subjects: [
		subjectOf({ id: 'flotilla', subject: 'Flotilla', variant: 'jobs, SQLite' }, flotilla),
		subjectOf(
			{ id: 'postgres', subject: 'Flotilla', variant: 'jobs, PostgreSQL', missing: noPostgres },
			flotilla,
		),
		subjectOf(
			{
				id: 'bullmq',
				subject: 'BullMQ',
				variant: 'Redis, appendfsync always',
				missing: () => noPeers('durable') ?? noExecutable('redis-server', 'redis'),
			},
			import.meta.resolve('./peers/durable/bullmq.mjs'),
		),
		...Object.entries(postgresPeers).map(([id, subject]) =>
			subjectOf(
				{ id, subject, variant: 'PostgreSQL', missing: () => noPeers('durable') ?? noPostgres() },
				import.meta.resolve(`./peers/durable/${id}.mjs`),
			),
		),
	],
	own: ['flotilla'],
	ratios: [
		...ratiosOf('flotilla', { against: 'bullmq', title: 'against BullMQ', atLeast: 4 }),
		...Object.entries(postgresPeers).flatMap(([against, name]) =>
			ratiosOf('postgres', { against, title: `on PostgreSQL, against ${name}`, atLeast: 1 }),
		),
	],
	engines: ['postgres', 'redis', 'durable-peers'],
	packages: ['flotilla'],
	otherVersions: async () => ({
		...(await serverVersions()),
		...peerVersions('durable', ['bullmq', ...Object.keys(postgresPeers)]),
	}),
};
