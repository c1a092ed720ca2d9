import { bytes, type Layout, list, struct, text, union, whole } from '../core/codec.ts';
import type { Membership, Position, Proposal, Snapshot } from './protocol.ts';

/** The content of an entry. */
export type Value =
	| { readonly kind: 'no-op' }
	| Proposal
	| { readonly kind: 'membership'; readonly id: string; readonly membership: Membership };

export interface Entry {
	readonly term: number;
	readonly value: Value;
}

/** Counts for every entry, so that a limit of bytes also bounds the number of entries. */
const OVERHEAD_BYTES = 32;

export function bytesOf({ value }: { readonly value: Value }): number {
	if (value.kind !== 'propose') return OVERHEAD_BYTES;
	return OVERHEAD_BYTES + value.id.length + value.base.length + value.data.length;
}

/** Returns the items from `start` on that fit into `bytesMax`, but at least one if there is one. */
export function batchOf<T extends { readonly value: Value }>(
	items: readonly T[],
	{ start, bytesMax }: { readonly start: number; readonly bytesMax: number },
): readonly T[] {
	let end = start;
	for (let sizeBytes = 0; end < items.length; end++) {
		sizeBytes += bytesOf(items[end] as T);
		if (sizeBytes > bytesMax && end > start) break;
	}
	return items.slice(start, end);
}

const membership = struct<Membership>({ voters: list(text), learners: list(text) });

export const value: Layout<Value> = union<Value>({
	'no-op': {},
	propose: { id: text, base: text, data: bytes },
	membership: { id: text, membership },
});

export const entries: Layout<readonly Entry[]> = list(struct<Entry>({ term: whole, value }));

export const snapshot: Layout<Snapshot> = struct<Snapshot>({
	position: struct<Position>({ index: whole, term: whole, head: text, membership }),
	sizeBytes: whole,
	digest: text,
});
