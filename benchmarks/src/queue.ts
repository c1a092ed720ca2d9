import type { Bench } from './harness/bench.ts';
import type { BenchSubject } from './harness/subject.ts';
import { noExecutable, noPeers, noPostgres, peerVersions, serverVersions } from './load/missing.ts';
import { startWithScratch } from './load/scratch.ts';
import type { QueueModule } from './queue/messages.ts';

const concurrencies = [1, 16, 64];

function subjectOf(listed: Omit<BenchSubject, 'start'>, system: string): BenchSubject {
	return {
		...listed,
		start: async () => {
			const { queueSubject } = await import('./queue/messages.ts');
			const module = (await import(system)) as QueueModule;
			return startWithScratch(listed.id === 'postgres', (scratch) => queueSubject(module, scratch));
		},
	};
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
		].join('\n'),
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
	],
	own: ['flotilla'],
	ratios: concurrencies.map((concurrency) => ({
		name: `messages a second, against BullMQ, ${concurrency} in flight`,
		of: 'flotilla',
		against: 'bullmq',
		concurrency,
		// With one in flight, the two commits on the disk decide.
		atLeast: concurrency === 1 ? undefined : 4,
	})),
	engines: ['postgres', 'redis', 'durable-peers'],
	packages: ['flotilla'],
	otherVersions: async () => ({
		...(await serverVersions()),
		...peerVersions('durable', ['bullmq']),
	}),
};
