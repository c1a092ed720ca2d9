import type { Database, Databases, Dialect } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import type { App } from './app.ts';
import type { Service } from './service.ts';

/** All services of an app that has several shards, and the server of its home shard. */
export interface Siblings {
	readonly services: readonly Service[];
	readonly server: Databases;
}

/** The parts of the optional feature of shards that a tool needs to migrate. */
export interface ShardTools {
	/** Rejects a service that declares something which cannot be sharded. */
	check(service: Service, app: App, dialect: Dialect): void;
	/** Gives a migrated database its identity and its guards. */
	prepare(parts: {
		readonly service: Service;
		readonly database: Database;
		readonly shard: number;
		readonly host: Host;
		readonly siblings: Siblings | undefined;
	}): Promise<unknown>;
}

/** Returns `undefined` for a service that is not sharded. */
export function shardToolsOf({ sharded }: Service): ShardTools | undefined {
	return sharded?.['~tools'] as ShardTools | undefined;
}
