import type { ServerCapacity } from 'flotilla/engine';
import { connectionShortage, peakConnections, resolveLimits } from 'flotilla/internal';
import { runLimitsOf } from '../config/limits.ts';
import { furtherShards } from '../config/shards.ts';
import { databasesOf, shardsOf } from '../serve/database.ts';
import { warn } from '../terminal/warn.ts';
import type { OpenProject } from './open-project.ts';
import type { ProcessGroup } from './process-groups.ts';

/** `max_connections` less `superuser_reserved_connections`. */
const DEFAULT_SERVER = { address: 'a PostgreSQL server with default settings', allowed: 97 };

/**
 * Prints a warning if the most instances of these processes may open more connections than their server allows. Assumes
 * the default settings of a server that is not configured or not available.
 */
export async function warnOfConnectionTotal(
	{ app, settings }: Pick<OpenProject, 'app' | 'settings'>,
	groups: readonly ProcessGroup[],
): Promise<void> {
	const limits = resolveLimits(runLimitsOf(settings));
	const hasRegistry =
		(groups.length > 1 || groups.some(({ max, cpus }) => max * cpus > 1)) &&
		(settings.transport?.registry ?? settings.mesh?.url ?? settings.mesh?.policy) === undefined;
	const totals = new Map<string, { readonly server: ServerCapacity; needed: number }>();
	for (const shard of [1, ...furtherShards(settings)]) {
		// Every process has its registry on the server of shard 1.
		const planned = groups.map((group) => ({
			databases: (group.shard?.number ?? 1) === shard ? group.databases : [],
			instances: group.max * group.cpus,
			hasRegistry: hasRegistry && shard === 1,
		}));
		const services = planned.flatMap(({ databases }) => databases);
		const databases = await (shard === 1
			? databasesOf(app, settings)
			: shardsOf(app, settings, shard).then((shards) => shards?.[shard]?.databases)
		).catch(() => undefined);
		const engine = databases && 'open' in databases ? databases : undefined;
		const [capacities, sharedPools = []] = await Promise.all([
			engine?.capacities?.(services).catch(() => undefined),
			engine?.sharedPools?.([...new Set(services)]).catch(() => undefined),
		]);
		const address = `${DEFAULT_SERVER.address}${shard === 1 ? '' : ` for shard ${shard}`}`;
		const assumed = { ...DEFAULT_SERVER, address, services, claimed: 0 };
		for (const server of capacities ?? [assumed]) {
			const total = totals.getOrInsert(server.address, { server, needed: 0 });
			total.needed += peakConnections(planned, { services: server.services, sharedPools, limits });
		}
	}
	for (const { server, needed } of totals.values()) {
		const shortage = connectionShortage(server, needed);
		if (shortage !== undefined) warn(shortage);
	}
}
