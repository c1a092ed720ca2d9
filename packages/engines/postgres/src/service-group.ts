import { type Clock, SharedConnections, type SharedPool } from 'flotilla/engine';
import { type Limits, sharedConnections } from 'flotilla/internal';
import type { ConnectionOptions, PostgresConnection } from './connection.ts';
import type { PrimaryWatch } from './primary-watch.ts';
import type { Servers } from './servers.ts';
import { SharedListener } from './shared-listener.ts';

export interface ServiceConnection extends Omit<ConnectionOptions, 'url'> {
	/** For each URL with several hosts, by their addresses. All services share them. */
	readonly watches: Map<string, PrimaryWatch>;
}

export interface ServiceGroupOptions {
	/** The number of its services. */
	readonly services: number;
	/** The number of all databases of the process. */
	readonly among: number;
	readonly limits: Limits;
	readonly clock: Clock;
}

/** The services of a process that have the same server, database and role, and the connections that they share. */
export class ServiceGroup {
	/** The most connections for the transactions of all of them. */
	readonly connectionsMax: number;
	/** The same for one of them. */
	readonly serviceMax: number;
	readonly listener: SharedListener = new SharedListener();
	readonly siblings: Set<PostgresConnection> = new Set();
	/** Unset if there are enough connections for all at once, so that none ever changes its service. */
	readonly #pools: Readonly<Record<'primary' | 'replica', SharedConnections>> | undefined;

	constructor({ services, among, limits, clock }: ServiceGroupOptions) {
		this.connectionsMax = sharedConnections(limits, services, among);
		this.serviceMax = limits.databaseConnections;
		if (services * this.serviceMax <= this.connectionsMax) return;
		const newPool = () => new SharedConnections(this.connectionsMax, clock);
		this.#pools = { primary: newPool(), replica: newPool() };
	}

	poolOf(servers: Servers, service: ServiceConnection): SharedPool | undefined {
		const connections = this.#pools?.[service.isReplica ? 'replica' : 'primary'];
		if (connections === undefined) return undefined;
		return {
			connections,
			async adopt(idle) {
				const connection = idle as PostgresConnection;
				// A function may since have given one of the two services another server or role.
				if (!servers.includes(connection.url)) return false;
				await connection.reassign(service);
				return true;
			},
		};
	}
}
