/** The shard with the map of a sharded service, and the only one of any other service. */
export const HOME_SHARD = 1;

/** Names one shard of a service, in its machines and its database: `orders` for the first, then `orders.shard2`. */
export function shardName(service: string, shard: number): string {
	return shard === HOME_SHARD ? service : `${service}.shard${shard}`;
}

/** The shard that the processes of a machine serve. */
export function shardOfMachine(machine: string): number {
	return Number(/\.shard(\d+)-\d+$/.exec(machine)?.[1] ?? HOME_SHARD);
}
