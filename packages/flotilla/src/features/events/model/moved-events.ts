// When a tenant moves, the log of its new shard gets a copy of each event that some subscriber has yet to see. The old shard
// may deliver the original too. Both keep the order of a key, and a subscriber ignores an id that it has seen.

/** Marks the origin of a copy with the subscribers that it is for. The others may have seen the event too long ago to know it. */
export function asCopyFor(context: string, readers: readonly string[]): string {
	return JSON.stringify({ ...JSON.parse(context), copyFor: readers });
}

/** The subscribers of a copy; `undefined` for an event that this shard has emitted. */
export function readersOfCopy(context: string): readonly string[] | undefined {
	return context.includes('"copyFor":') ? JSON.parse(context).copyFor : undefined;
}

/** Finds the origins of copies with `like`. */
export const copyPattern = '%"copyFor":%';
