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

/** Fewer shared connections leave no room for the reserve beside a transaction over several services. */
const SHARED_MIN = 8;

/**
 * The pool that some of the services of a process share, besides the one connection for their notifications. With four
 * fifths of the default limit, two processes and their registry leave room for tools on a server with default settings.
 */
export function sharedConnections(limits: Limits, sharing: number, services: number): number {
	const part = Math.floor((limits.databaseConnectionsPerProcess * sharing * 4) / (services * 5));
	return Math.min(sharing * limits.databaseConnections, Math.max(SHARED_MIN, part));
}

/** The services on one server. */
interface ServerUse {
	readonly services: readonly string[];
	/** See `Databases.sharedPools`. */
	readonly sharedPools: readonly (readonly string[])[];
	readonly limits: Limits;
}

/** The most connections that instances open to the server of some services. Each may have its registry there. */
export function peakConnections(
	planned: readonly PlannedInstances[],
	{ services, sharedPools, limits }: ServerUse,
): number {
	let total = 0;
	for (const { databases, instances, hasRegistry } of planned) {
		const here = databases.filter((name) => services.includes(name));
		const pools = Map.groupBy(
			here,
			(name) => sharedPools.find((one) => one.includes(name)) ?? name,
		);
		let own = 0;
		for (const { length } of pools.values()) {
			own +=
				length > 1
					? sharedConnections(limits, length, databases.length) + 1
					: connectionsPerService(limits, databases.length) + 1;
		}
		total += instances * (own + (hasRegistry ? REGISTRY_CONNECTIONS + 1 : 0));
	}
	return total;
}

/** The ways to need fewer connections than a server allows. */
export const CONNECTION_REMEDY =
	"Raise 'max_connections' of the server, use a pooler, or lower the limit 'databaseConnectionsPerProcess'. A service with its own database or role keeps up to 3 connections in each process under any limit; with `layout: 'schema'` and one role, services share theirs.";

/** Describes the problem, if a server allows fewer connections than are needed. */
export function connectionShortage(
	{ address, allowed }: Pick<ServerCapacity, 'address' | 'allowed'>,
	needed: number,
): string | undefined {
	if (needed <= allowed) return undefined;
	return `Under load, the processes may open ${needed} connections to ${address}, which allows ${allowed}. ${CONNECTION_REMEDY}`;
}
