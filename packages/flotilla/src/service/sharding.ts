import type { FeatureValue } from './uses.ts';

/** A result of `byTenant()` from `flotilla/shards`. */
export interface Sharding extends FeatureValue {
	readonly '~flotilla': 'sharding';
	readonly column: string;
	readonly columns: Readonly<Record<string, string>>;
	readonly unsharded: readonly string[];
	readonly uniquePerShard: readonly string[];
	/** Read it with `shardToolsOf`. */
	readonly '~tools': object;
}
