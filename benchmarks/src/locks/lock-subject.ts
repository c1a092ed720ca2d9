import assert from 'node:assert/strict';
import type { Subject } from '../harness/subject.ts';
import { freePort, whenResponding } from '../load/ports.ts';
import type { Scratch } from '../load/scratch.ts';
import { spawnIn } from '../load/spawn-with-us.ts';

export type Store = 'SQLite' | 'PostgreSQL' | 'Redis' | 'etcd';

export interface Locks {
	/** Takes a lock, runs `work`, and releases it. Rejects if the lock stays busy. */
	hold(name: string, work: () => Promise<unknown>): Promise<unknown>;
	close(): unknown;
}

export interface LockPlace extends Scratch {
	/** The server of this subject alone: Redis or etcd. */
	readonly url: string | undefined;
}

/** The exports of a system's module. */
export interface LockModule {
	open(place: LockPlace): Promise<Locks>;
}

/** An operation takes and releases a lock with a new name. */
export async function lockSubject(
	{ open }: LockModule,
	store: Store,
	scratch: Scratch,
): Promise<Subject<number>> {
	await using opened = new AsyncDisposableStack();
	const hasServer = store === 'Redis' || store === 'etcd';
	const locks = await open({
		...scratch,
		url: hasServer ? await startServer(store, scratch, opened) : undefined,
	});
	opened.defer(async () => void (await locks.close()));
	const running = opened.move();
	let runs = 0;
	return {
		async operate(n) {
			let response = -1;
			await locks.hold(`lock ${n}`, async () => {
				runs++;
				response = n;
			});
			return response;
		},
		isRight: (n, response) => response === n,
		handlerRuns: () => runs,
		async prove() {
			const again = () => locks.hold('proof', async () => {});
			await locks.hold('proof', () => assert.rejects(again));
			await again();
		},
		close: () => running.disposeAsync(),
	};
}

/** Returns the URL of the server once it responds. */
async function startServer(
	store: 'Redis' | 'etcd',
	{ directory }: Scratch,
	opened: AsyncDisposableStack,
): Promise<string> {
	const port = await freePort();
	const url = `${store === 'Redis' ? 'redis' : 'http'}://127.0.0.1:${port}`;
	const commands = {
		Redis: `redis-server --bind 127.0.0.1 --port ${port}`,
		etcd: `etcd --listen-client-urls ${url} --advertise-client-urls ${url} --listen-peer-urls http://127.0.0.1:0`,
	};
	const server = spawnIn(opened, commands[store].split(' '), {
		cwd: directory,
		stdio: ['ignore', 'pipe', 'ignore'],
	});
	if (store === 'etcd') await whenResponding(port, '/health', 30_000, { status: 200 });
	else for await (const text of server.stdout ?? []) if (text.includes('Ready to accept')) break;
	return url;
}
