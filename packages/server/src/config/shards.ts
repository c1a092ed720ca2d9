import type { Settings } from './config.ts';
import { SHARDS_MAX } from './options.ts';

type Configured = Pick<Settings, 'shards'>;

/** The variable with the URL of a shard's server. */
export function shardVariable(shard: number | string): string {
	return `FLOTILLA_SHARD_${shard}_DATABASE`;
}

/** Inverts `shardVariable`. */
export function shardOfVariable(name: string): string | undefined {
	return /^FLOTILLA_SHARD_(\d+)_DATABASE$/.exec(name)?.[1];
}

/** The numbers of the configured shards after shard 1, in order. */
export function furtherShards({ shards = {} }: Configured): readonly number[] {
	return Object.keys(shards)
		.map(Number)
		.filter((shard) => shard !== 1);
}

/** The problems that show without the app and the servers. */
export function problemsOfShards({ shards = {}, shard = 1 }: Settings): readonly string[] {
	const problems = Object.keys(shards)
		.filter((name) => !/^[1-9]\d*$/.test(name) || Number(name) > SHARDS_MAX)
		.map((name) => `'shards.${name}': shards have the numbers 1 to ${SHARDS_MAX}.`);
	if (shards[1]?.databases !== undefined)
		problems.push(
			`Shard 1 is on the server of 'databases'. Remove 'shards.1.databases' or ${shardVariable(1)}.`,
		);
	if (shard !== 1 && shards[shard] === undefined)
		problems.push(
			`'shard' is ${shard}, which is not configured. Set ${shardVariable(shard)}, or add it to 'shards'.`,
		);
	return problems;
}
