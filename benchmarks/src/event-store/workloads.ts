import { type EventStore, linesOf } from './event-store.ts';
import type { Workload } from './systems.ts';

export const appends: Workload = {
	use: 'appends',
	start: (store) => ({
		operate: (n) => store.append(linesOf(n, 1)),
		// The count of the database checks them.
		isRight: () => true,
		handlerRuns: () => store.count(),
	}),
};

/** An operation ends when its event is stored and a follower has seen it. */
export const live: Workload = {
	use: 'appends',
	start: (store) => {
		let next = Promise.withResolvers<number>();
		let seen = 0;
		void store.follow(({ n }) => {
			seen++;
			next.resolve(n);
			return false;
		});
		return {
			operate: async (n) => {
				next = Promise.withResolvers();
				await store.append(linesOf(n, 1));
				return next.promise;
			},
			isRight: (n, response) => response === n,
			handlerRuns: () => seen,
		};
	},
};

export const rebuilds: Workload = overHistory('projections', (store) => store.rebuild());

export const replays: Workload = overHistory('replays', async (store, events) => {
	let inOrder = 0;
	await store.follow(({ n }) => n !== inOrder || ++inOrder === events);
	return inOrder;
});

/** Fills a store. Each operation then reads all of it, and returns the number of events that it has found. */
function overHistory(
	use: Workload['use'],
	read: (store: EventStore, events: number) => Promise<number>,
): Workload {
	const start: Workload['start'] = async (store, { trials }) => {
		const events = 2_000 * trials;
		for (let order = 0; order < events / 100; order++) await store.append(linesOf(order, 100));
		let found = 0;
		return {
			operationsAtOnce: events,
			operate: async () => {
				const count = await read(store, events);
				found += count;
				return count;
			},
			isRight: (_, count) => count === events,
			handlerRuns: () => found,
		};
	};
	return { use, start };
}
