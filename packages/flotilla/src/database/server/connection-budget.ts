import type { ServerCapacity } from '../../host/database.ts';
import type { Limits } from '../../limits.ts';

/** The connections of a process to the registry of its fleet, besides the one for notifications. */
export const REGISTRY_CONNECTIONS = 2;

/** Equal instances of a process. */
export interface PlannedInstances {
	/** Its services that have a database. */
	readonly databases: readonly string[];
	readonly instances: number;
	/** Whether it finds other processes in a registry on the server. */
	readonly hasRegistry: boolean;
}

/** The connections of one of several services of a process, besides the one for notifications. */
export function connectionsPerService(limits: Limits, services: number): number {
	const share = Math.floor(limits.databaseConnectionsPerProcess / services) - 1;
	return Math.min(limits.databaseConnections, Math.max(2, share));
}

/** The most connections that instances open to the server of some services. Each may have its registry there. */
export function peakConnections(
	planned: readonly PlannedInstances[],
	{ services, limits }: { readonly services: readonly string[]; readonly limits: Limits },
): number {
	let total = 0;
	for (const { databases, instances, hasRegistry } of planned) {
		const here = databases.filter((name) => services.includes(name)).length;
		const own = here > 0 ? here * (connectionsPerService(limits, databases.length) + 1) : 0;
		total += instances * (own + (hasRegistry ? REGISTRY_CONNECTIONS + 1 : 0));
	}
	return total;
}

/** Describes the problem, if a server allows fewer connections than are needed. */
export function connectionShortage(
	{ address, allowed }: Pick<ServerCapacity, 'address' | 'allowed'>,
	needed: number,
): string | undefined {
	if (needed <= allowed) return undefined;
	return `Under load, the processes may open ${needed} connections to ${address}, which allows ${allowed}. Lower the limit 'databaseConnections' or 'databaseConnectionsPerProcess', raise 'max_connections' of the server, or use a pooler.`;
}
