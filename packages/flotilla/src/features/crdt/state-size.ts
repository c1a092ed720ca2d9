import type { CrdtEntry, CrdtState } from '@flotilla/protocols/crdt';

/** Entries never change, and a write keeps nearly all entries of its shard. */
const knownBytes = new WeakMap<CrdtEntry, number>();

/** The bytes of a state as JSON. */
export function stateBytes(state: CrdtState): number {
	return bytesOf({ ...state, entries: [] }) - '[]'.length + entriesBytes(state.entries);
}

/** The bytes of an array of entries as JSON. Serializes only the entries that it has not seen. */
export function entriesBytes(entries: readonly CrdtEntry[]): number {
	const commas = Math.max(0, entries.length - 1);
	return entries.reduce(
		(sum, entry) => sum + knownBytes.getOrInsertComputed(entry, bytesOf),
		'[]'.length + commas,
	);
}

function bytesOf(value: unknown): number {
	return Buffer.byteLength(JSON.stringify(value));
}
