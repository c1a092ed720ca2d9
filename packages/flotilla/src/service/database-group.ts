import type { Databases } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { Registry } from '../host/registry.ts';
import type { Limits } from '../limits.ts';
import type { Telemetry } from '../telemetry/telemetry.ts';
import type { TransportOptions } from '../transport/discovery/peers.ts';
import type { FeatureFactory } from './feature.ts';

/** The result of `replicated()` from `flotilla/replication`. It carries its implementation, so `run()` imports none. */
export interface DatabaseGroup {
	readonly '~flotilla': 'database-group';
	/** Completes the transport options of this process with those that follow from its place in the group. */
	transportOf(given: TransportOptions | undefined): TransportOptions;
	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`, `FLOTILLA_ADDRESS_IN_USE`, `FLOTILLA_ADDRESS_UNAVAILABLE` */
	listen(parts: GroupMemberParts): Promise<GroupMember>;
}

/** The process that joins a group. */
export interface GroupMemberParts {
	readonly host: Host;
	readonly telemetry?: Telemetry;
	readonly transport: TransportOptions;
	/** Holds the databases, and the log in `log`. The caller keeps other processes out. */
	readonly directory: string;
	readonly rerunShare: number;
	readonly limits: Limits;
}

/** A process as a member of a group. Open its databases, `join`, then use them. */
export interface GroupMember extends Databases {
	/** Lists the processes of the group that accept calls. */
	readonly roster: Registry & {
		/** The names of the members that it does not list, because they do not respond. */
		absent(): readonly string[];
	};
	readonly feature: FeatureFactory;
	/** Waits until this member has caught up with a majority. */
	join(): Promise<void>;
	/** Close the databases first. */
	close(): Promise<void>;
}

export function isDatabaseGroup(databases: object | undefined): databases is DatabaseGroup {
	return (
		databases !== undefined &&
		'~flotilla' in databases &&
		databases['~flotilla'] === 'database-group'
	);
}
