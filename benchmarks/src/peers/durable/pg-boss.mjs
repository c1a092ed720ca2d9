// The message queue of ../../queue on pg-boss, with all that it offers for throughput: notifications, batches and bursts.
import { PgBoss } from 'pg-boss';
import { workers } from '../../queue/messages.ts';

/** @type {import('../../queue/messages.ts').QueueModule['open']} */
export async function open({ databaseUrl, handle }) {
	const boss = new PgBoss({ connectionString: databaseUrl, useListenNotify: true });
	boss.on('error', () => {});
	await boss.start();
	await boss.createQueue('messages', { notify: true, retryLimit: 20 });
	const options = {
		// One worker with large batches is fastest, because each notification wakes every worker.
		batchSize: workers,
		burstWhenBatchFull: true,
		// The least that it allows. Only the retry of a failed message waits for it.
		pollingIntervalSeconds: 0.5,
		notifyPollingIntervalSeconds: 0.5,
	};
	await boss.work('messages', options, async (jobs) => {
		for (const { data } of jobs) handle(data.n);
	});
	return {
		send: (n) => boss.send('messages', { n }),
		close: () => boss.stop(),
	};
}
