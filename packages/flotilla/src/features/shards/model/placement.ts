import type { Cryptography } from '../../../host/cryptography.ts';
import { homeShard } from '../../../host/registry.ts';

/** `joining` has no tenants yet. `reserved` gets only those that an operator moves there. */
export type ShardState = 'joining' | 'open' | 'reserved';

/** A shard as the map has it. */
export interface MappedShard {
	readonly shard: number;
	/** The random id of its database. */
	readonly id: string;
	readonly state: ShardState;
}

/** The entry of a tenant in the map. */
export interface Placement {
	readonly shard: number;
	/** The version of the map that has put it there; 0 for a tenant that has never moved. */
	readonly version: number;
}

/** Chooses the shard of a new tenant. The services of an app choose alike, because their shards are the same. */
export function shardForNew(
	tenant: string,
	shards: readonly MappedShard[],
	crypto: Pick<Cryptography, 'digest'>,
): number {
	const open = shards.filter(({ state }) => state === 'open');
	const digest = crypto.digest(tenant);
	const hash = new DataView(digest.buffer, digest.byteOffset).getUint32(0);
	return open[hash % open.length]?.shard ?? homeShard;
}
