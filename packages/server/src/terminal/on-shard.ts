/** `orders on shard 2`, or `orders` without a shard. */
export function onShardText(service: string, shard: number | undefined): string {
	return shard === undefined ? service : `${service} on shard ${shard}`;
}
