import { type App, FlotillaError } from 'flotilla';
import type { Databases } from 'flotilla/engine';
import { openShard, readMap } from 'flotilla/internal/shards';
import { shardVariable } from '../config/shards.ts';

/** The error of a command that would leave out a shard of the map. */
export function unconfiguredShard(service: string, shard: number): FlotillaError {
	const message = `'${service}' has the shard ${shard}, which is not configured. Set ${shardVariable(shard)}, or add it to 'shards'.`;
	return new FlotillaError('FLOTILLA_CONFIGURATION', message);
}

/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the map of a service has a shard beside shard 1 and `further`. */
export async function rejectUnconfiguredShards(
	app: App,
	{
		databases,
		serve,
		further,
	}: {
		readonly databases: Databases;
		readonly serve: readonly string[] | undefined;
		readonly further: readonly number[];
	},
): Promise<void> {
	for (const service of app.services.filter(({ sharded }) => sharded)) {
		const { name } = service.contract;
		if (serve?.includes(name) === false) continue;
		await using opened = new AsyncDisposableStack();
		const map = await (await openShard(service, databases, opened))?.snapshot(readMap);
		const other = map?.shards.find(({ shard }) => shard !== 1 && !further.includes(shard));
		if (other !== undefined) throw unconfiguredShard(name, other.shard);
	}
}
