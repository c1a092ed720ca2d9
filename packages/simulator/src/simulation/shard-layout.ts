import type { App } from 'flotilla';
import { HOME_SHARD } from '../machine/shard-names.ts';
import { defaults, type SimulateOptions } from './options.ts';

/** The shards of a run. */
export interface ShardLayout {
	/** The services with several shards. */
	readonly spread: readonly string[];
	/** The numbers of their shards. */
	readonly numbers: readonly number[];
	shardsOf(service: string): readonly number[];
}

/**
 * A service has several shards only if both versions are sharded: no second shard joins beside one that is not.
 *
 * @throws {TypeError} The options do not go with the sharded services of the app.
 */
export function shardLayoutOf(
	versions: readonly [App, ...App[]],
	{ shards, instances, replicated, from }: SimulateOptions,
): ShardLayout {
	const [old = [], newer = old] = versions.map(({ services }) =>
		services.flatMap(({ contract, sharded }) => (sharded ? contract.name : [])),
	);
	const [first] = [...old, ...newer];
	if (first !== undefined && replicated)
		throw new TypeError(
			`'${first}' is sharded, which 'replicated' databases cannot be. Simulate it without that option.`,
		);
	const sharded = old.filter((name) => newer.includes(name));
	const obstacle =
		(sharded.length === 0 && 'no service has the option `sharded` in every version of the app') ||
		(instances === 'one process' && 'one process serves only one shard') ||
		(from !== undefined && "a run 'from' a snapshot restores only one shard");
	const count = shards ?? (obstacle ? 1 : defaults.shards);
	if (count > 1 && obstacle) throw new TypeError(`'shards' is ${count}, but ${obstacle}.`);
	const spread = count > 1 ? sharded : [];
	const numbers = Array.from({ length: count }, (_, index) => HOME_SHARD + index);
	return {
		spread,
		numbers,
		shardsOf: (service) => (spread.includes(service) ? numbers : [HOME_SHARD]),
	};
}
