import type { App } from 'flotilla';
import type { Databases } from 'flotilla/engine';
import { shardVariable } from '../config/shards.ts';
import { unconfiguredShard } from '../shards/sharded-services.ts';
import { type CopyOptions, fail } from './options.ts';
import type { Head } from './snapshot/format.ts';
import { recordsOf, type TableReader } from './tables.ts';

/** The database of a service on a shard after the first. */
export interface ShardSource {
	readonly name: string;
	readonly shard: number;
	readonly reader: TableReader;
}

/** The configured servers of the shards after the first, with their numbers. */
export function furtherServers({ shards = {} }: Pick<CopyOptions, 'shards'>): readonly {
	readonly shard: number;
	readonly databases: Databases;
}[] {
	return Object.entries(shards).flatMap(([shard, { databases }]) =>
		databases === undefined ? [] : { shard: Number(shard), databases },
	);
}

/** Rejects a source that lacks a shard of a map, or has another database in its place. */
export async function checkShardSources(
	homes: ReadonlyMap<string, TableReader>,
	sources: readonly ShardSource[],
	{ shards }: Pick<CopyOptions, 'shards'>,
): Promise<void> {
	for (const [name, home] of homes) {
		for (const mapped of await recordsOf(home, 'flotilla_shards')) {
			const shard = Number(mapped.shard);
			if (shard !== 1 && shards?.[shard] === undefined) throw unconfiguredShard(name, shard);
			const reader = sources.find((one) => one.name === name && one.shard === shard)?.reader;
			const [identity] = await recordsOf(reader ?? home, 'flotilla_identity');
			if (identity?.id !== mapped.id)
				fail(
					`The database of '${name}' for shard ${shard} is missing, or is not the one in the map.`,
				);
		}
		const [identity] = await recordsOf(home, 'flotilla_identity');
		if (identity !== undefined && identity.shard !== 1)
			fail(`'databases' leads to shard ${identity.shard} of '${name}', and not to shard 1.`);
	}
}

/** A snapshot shows a move as a crash of its command would leave it. Returns a warning for each. */
export async function unfinishedMoves(
	homes: ReadonlyMap<string, TableReader>,
): Promise<readonly string[]> {
	const warnings = [];
	for (const [name, home] of homes) {
		for (const { tenant, target } of await recordsOf(home, 'flotilla_moves'))
			warnings.push(
				`The snapshot has an unfinished move of '${tenant}' to shard ${target} of '${name}'. After a restore, run that move again, or run \`flotilla shards abort\`.`,
			);
	}
	return warnings;
}

/**
 * Returns the configured shards that a snapshot has. Another one must be empty: it would go on serving tenants that the restored
 * map has elsewhere.
 */
export async function restoredShards(
	app: App,
	head: Head,
	options: Pick<CopyOptions, 'shards'>,
): Promise<CopyOptions['shards']> {
	const servers = furtherServers(options);
	const sharded = app.services.filter((service) => service.sharded !== undefined);
	for (const { name, shard } of head.services) {
		if (shard === undefined) continue;
		if (!sharded.some(({ contract }) => contract.name === name))
			fail(`The snapshot has several shards of '${name}', which is not sharded in this version.`);
		if (!servers.some((one) => one.shard === shard))
			fail(
				`The snapshot has shard ${shard} of '${name}', and a restore needs a server for each shard. Set 'databases', and ${shardVariable(shard)} or 'shards'.`,
			);
	}
	const isRestored = ({ shard }: { readonly shard: number }): boolean =>
		head.services.some((one) => one.shard === shard);
	for (const { shard, databases } of servers.filter((one) => !isRestored(one))) {
		for (const { contract, database } of sharded) {
			const found = await databases.inspect?.(contract.name, database);
			if (found?.id !== undefined)
				fail(
					`The snapshot lacks shard ${shard}, but that has data in ${found.location}. Drop it, or remove the shard from the configuration.`,
				);
		}
	}
	return Object.fromEntries(
		servers.filter(isRestored).map(({ shard, databases }) => [shard, { databases }]),
	);
}
