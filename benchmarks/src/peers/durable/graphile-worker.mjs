// The message queue of ../../queue on Graphile Worker, with the batching of https://worker.graphile.org/docs/performance.
import { Logger, run } from 'graphile-worker';
import { workers } from '../../queue/messages.ts';
import { newPool } from './pool.mjs';

/** @type {import('../../queue/messages.ts').QueueModule['open']} */
export async function open({ databaseUrl, handle }) {
	const pgPool = newPool(databaseUrl);
	const runner = await run({
		pgPool,
		taskList: { message: async ({ n }) => handle(n) },
		// By default it prints a line for each job.
		logger: new Logger(() => () => {}),
		noHandleSignals: true,
		preset: {
			worker: {
				concurrentJobs: workers,
				localQueue: { size: 500 },
				completeJobBatchDelay: 0,
				failJobBatchDelay: 0,
			},
		},
	});
	return {
		send: (n) => runner.addJob('message', { n }),
		close: async () => {
			await runner.stop();
			await pgPool.end();
		},
	};
}
