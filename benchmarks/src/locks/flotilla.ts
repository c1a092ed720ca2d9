import { etcd } from '@flotilla/etcd';
import { redis } from '@flotilla/redis';
import { app, contract, service } from 'flotilla';
import { locks } from 'flotilla/locks';
import { z } from 'zod';
import { runWithScratch, timeoutMs } from '../load/run-with-scratch.ts';
import type { LockPlace, Locks } from './lock-subject.ts';

const Keeper = contract('keeper', {
	version: 1,
	commands: { hold: { input: z.object({ name: z.string() }), idempotent: true } },
});

export async function open({ url, ...scratch }: LockPlace): Promise<Locks> {
	const lockStore = url && (url.startsWith('redis') ? redis({ url }) : etcd({ endpoints: [url] }));
	const works = new Map<string, () => Promise<unknown>>();
	const keeper = service(
		Keeper,
		{ uses: [locks], ...(!lockStore && { migrations: [] }) },
		({ lock }) => ({
			commands: {
				hold: async ({ name }) => {
					await using _held = await lock(name, { waitMs: 2_000 });
					await works.get(name)?.();
				},
			},
		}),
	);
	const fleet = await runWithScratch(
		app('locks', [keeper]),
		scratch,
		lockStore ? { lockStore } : {},
	);
	const client = fleet.client(Keeper);
	return {
		async hold(name, work) {
			works.set(name, work);
			await client.hold({ name }, { timeoutMs });
			works.delete(name);
		},
		close: () => fleet.close(),
	};
}
