import { FlotillaError } from '../errors/flotilla-error.ts';
import { rejectUnknownOptions } from '../errors/unknown-options.ts';
import type { Databases } from '../host/database.ts';
import { homeShard } from '../host/registry.ts';
import type { App } from '../service/app.ts';
import { isDatabaseGroup } from '../service/database-group.ts';
import type { OwnShard } from '../service/feature.ts';
import type { Service } from '../service/service.ts';
import type { Siblings } from '../service/shard-tools.ts';
import type { RunOptions } from './run-options.ts';

type ShardChoice = Pick<RunOptions, 'databases' | 'shard' | 'shards'>;

/** The highest number of a shard. */
const SHARDS_MAX = 1_000;

/** The numbers of all shards in order. */
export function shardNumbers({ shards = {} }: Pick<RunOptions, 'shards'>): readonly number[] {
	return [...new Set([homeShard, ...Object.keys(shards).map(Number)])].sort((a, b) => a - b);
}

/** Returns `undefined` if there is one shard. */
export function siblingsOf({ services }: App, options: ShardChoice): Siblings | undefined {
	const server = options.databases as Databases;
	return shardNumbers(options).length > 1 ? { services, server } : undefined;
}

export function ownShardOf(app: App, options: ShardChoice): OwnShard {
	const { shard = homeShard, shards } = options;
	const isReserved = shards?.[shard]?.reserved === true;
	return { number: shard, isReserved, siblings: siblingsOf(app, options) };
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION` */
export function checkShards(options: ShardChoice, all: readonly Service[]): void {
	const { databases, shard = homeShard, shards = {} } = options;
	const sharded = all.find((service) => service.sharded !== undefined)?.contract.name;
	if (sharded !== undefined && isDatabaseGroup(databases))
		reject(`'${sharded}' is sharded, which replicated databases cannot be. Use PostgreSQL`);
	for (const [name, one] of Object.entries(shards)) {
		if (!/^[1-9]\d*$/.test(name) || Number(name) > SHARDS_MAX)
			reject(`'shards' has the entry '${name}', but shards have the numbers 1 to ${SHARDS_MAX}`);
		rejectUnknownOptions(`shards.${name}`, one, { databases: true, reserved: true });
		const isHome = Number(name) === homeShard;
		if (isHome && one.databases !== undefined)
			reject("Shard 1 is on the server of 'databases'. Remove 'shards.1.databases'");
		if (!isHome && typeof one.databases?.open !== 'function')
			reject(`Shard ${name} needs a server: set 'shards.${name}.databases' to postgres({ url })`);
	}
	const numbers = shardNumbers(options);
	if (!numbers.includes(shard))
		reject(`'shard' is ${shard}, but the configured shards are ${numbers.join(', ')}`);
	if (numbers.every((number) => shards[number]?.reserved === true))
		reject('All shards are reserved, so none could take a new tenant');
	if (numbers.length > 1 && databases === undefined)
		reject("Several shards need a server for shard 1 too. Set 'databases'");
	if (numbers.length > 1 && sharded === undefined)
		reject("'shards' is set, but no service has the option `sharded`");
}

/** The options of a process, with `databases` that open its sharded services on the server of its shard. */
export function onOwnShard<Options extends ShardChoice>(
	options: Options,
	services: readonly Service[],
): Options {
	const own = options.shards?.[options.shard ?? homeShard]?.databases;
	if (own === undefined) return options;
	const main = options.databases as Databases;
	const isSharded = (name: string): boolean =>
		services.some(({ contract, sharded }) => contract.name === name && sharded !== undefined);
	/** By whether they are sharded: the databases that may share the connections to one server. */
	const neighbours = new Map<boolean, readonly string[]>();
	const databases: Databases = {
		open: (name, how) => {
			const isOwn = isSharded(name);
			const together = neighbours.getOrInsertComputed(isOwn, () =>
				(how.together ?? []).filter((other) => isSharded(other) === isOwn),
			);
			return (isOwn ? own : main).open(name, { ...how, together });
		},
		// A data directory records one place for each service. The home shard knows the identities of the others.
		inspect: async (name, declaration) =>
			isSharded(name) ? undefined : main.inspect?.(name, declaration),
		capacities: async (names) => [
			...((await main.capacities?.(names.filter((name) => !isSharded(name)))) ?? []),
			...((await own.capacities?.(names.filter(isSharded))) ?? []),
		],
	};
	return { ...options, databases };
}

function reject(reason: string): never {
	throw new FlotillaError('FLOTILLA_CONFIGURATION', `${reason}.`);
}
