import { Redis } from 'ioredis';
import { Mutex } from 'redis-semaphore';

/** @type {import('../../locks/lock-subject.ts').LockModule['open']} */
export async function open({ url }) {
	const client = new Redis(url);
	return {
		async hold(name, work) {
			const mutex = new Mutex(client, name, { lockTimeout: 15_000, acquireAttemptsLimit: 1 });
			await mutex.acquire();
			await work().finally(() => mutex.release());
		},
		close: () => client.disconnect(),
	};
}
