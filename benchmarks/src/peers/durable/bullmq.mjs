// The message queue of ../../queue on BullMQ, with a Redis that writes every change to the disk before it responds.
import { Queue, Worker } from 'bullmq';
import { stopped } from '../../harness/child-process.ts';
import { freePort } from '../../load/ports.ts';
import { spawnWithUs } from '../../load/spawn-with-us.ts';
import { workers } from '../../queue/messages.ts';

/** @type {import('../../queue/messages.ts').QueueModule['open']} */
export async function open({ directory, handle }) {
	const port = await freePort();
	const settings = {
		port,
		bind: '127.0.0.1',
		dir: directory,
		appendonly: 'yes',
		appendfsync: 'always',
	};
	const server = spawnWithUs(
		['redis-server', ...Object.entries(settings).flatMap(([name, value]) => [`--${name}`, value])],
		{ stdio: ['ignore', 'ignore', 'inherit'] },
	);
	// Its client connects again until Redis listens.
	const connection = { host: '127.0.0.1', port, maxRetriesPerRequest: null };
	const queue = new Queue('messages', {
		connection,
		defaultJobOptions: {
			attempts: 20,
			backoff: { type: 'exponential', delay: 1_000 },
			removeOnComplete: true,
		},
	});
	const worker = new Worker('messages', async ({ data }) => handle(data.n), {
		connection,
		concurrency: workers,
	});
	for (const one of [queue, worker]) one.on('error', () => {});
	await Promise.all([queue.waitUntilReady(), worker.waitUntilReady()]);
	return {
		send: (n) => queue.add('message', { n }),
		close: async () => {
			await worker.close();
			await queue.close();
			server.kill('SIGTERM');
			await stopped(server);
		},
	};
}
