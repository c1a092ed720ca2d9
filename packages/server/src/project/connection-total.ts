import { connectionShortage, peakConnections, resolveLimits } from 'flotilla/internal';
import { runLimitsOf } from '../config/limits.ts';
import { databasesOf } from '../serve/database.ts';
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
	const planned = groups.map(({ databases, max, cpus }) => ({
		databases,
		instances: max * cpus,
		hasRegistry,
	}));
	const services = groups.flatMap(({ databases }) => databases);
	const databases = await databasesOf(app, settings).catch(() => undefined);
	const engine = databases && 'open' in databases ? databases : undefined;
	const [capacities, sharedPools = []] = await Promise.all([
		engine?.capacities?.(services).catch(() => undefined),
		engine?.sharedPools?.([...new Set(services)]).catch(() => undefined),
	]);
	const servers = capacities ?? [{ ...DEFAULT_SERVER, services }];
	for (const server of servers) {
		const needed = peakConnections(planned, { services: server.services, sharedPools, limits });
		const shortage = connectionShortage(server, needed);
		if (shortage !== undefined) warn(shortage);
	}
}
