import { type CrdtPath, type CrdtState, dotStore } from '@flotilla/protocols/crdt';
import { fnv1a } from '../../contract/fnv1a.ts';

/**
 * The CRDTs of a service are spread over this many CRDTs, so that a write and a repair touch only a few of them.
 * Files and the wire depend on the number.
 */
export const SHARDS = 256;

/** The state of a shard, or a difference to it. */
export type ShardState = readonly [shard: number, state: CrdtState];

/** Finds the shard by the name of a value and the key of its outermost map, with FNV-1a. */
export function shardOf([name, key]: CrdtPath): number {
	const hash = fnv1a(`${name} ${key}`);
	return ((hash ^ (hash >>> 16)) >>> 0) % SHARDS;
}

export function isShardState(value: unknown): value is ShardState {
	const [shard, state] = Array.isArray(value) ? value : [];
	return Number.isInteger(shard) && shard >= 0 && shard < SHARDS && dotStore.isState(state);
}
