import { Cancellation } from '../../context/cancellation.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Mark } from '../events/model/epochs.ts';
import type { FollowedLog } from './followed-log.ts';

/** Follows the log of one shard from a mark. It keeps `marks` at what its consumer has got, apart from the item that it yields. */
export type Follow<Item> = (
	log: FollowedLog,
	parts: { readonly marks: Map<number, Mark>; readonly cancellation: Cancellation },
) => AsyncGenerator<Item, unknown, undefined>;

/** Where a reader begins in the log of a shard that has joined after its start. */
const beginning: Mark = { position: 0, epoch: undefined };

/**
 * Yields the items of all shards of a service as they come, also of those that join later. A shard that is unavailable
 * delays no other. It reads at most one item of each ahead.
 *
 * @param parts.marks By shard: where to begin. `follow` advances them.
 */
export async function* mergeLogs<Item>(
	home: FollowedLog,
	{ marks, ...parts }: Parameters<Follow<Item>>[1],
	follow: Follow<Item>,
): AsyncGenerator<Item, never, undefined> {
	using any = Cancellation.any([parts.cancellation]);
	const { cancellation } = any;
	const ready: (() => { readonly item: Item; readonly more: () => void })[] = [];
	let wake = (): void => {};
	const offer = (take: (typeof ready)[number]): void => {
		ready.push(take);
		wake();
	};
	const pull = (items: ReturnType<Follow<Item>>): void =>
		void items.next().then(
			({ value }) => offer(() => ({ item: value as Item, more: () => pull(items) })),
			(error: unknown) =>
				offer(() => {
					throw error;
				}),
		);
	const followed = new Set<number>();
	const followNew = (): void => {
		for (const shard of home.shards.filter((one) => !followed.has(one))) {
			followed.add(shard);
			marks.getOrInsert(shard, beginning);
			pull(follow(home.ofShard(shard), { marks, cancellation }));
		}
	};
	using _ = home.onShards(followNew);
	try {
		followNew();
		for (;;) {
			if (ready.length === 0) await new Promise<void>((resolve) => (wake = resolve));
			const { item, more } = (ready.shift() as (typeof ready)[number])();
			yield item;
			more();
		}
	} finally {
		cancellation.cancel(new FlotillaError('FLOTILLA_CANCELLED', 'The reader has left.'));
	}
}
