import type { Service } from 'flotilla';
import { type Database, type Databases, nodeHost } from 'flotilla/engine';
import { type MoveParts, openShard } from 'flotilla/internal/shards';
import { warnOfUnreadEnv } from '../config/env-file.ts';
import type { Flags } from '../config/flags.ts';
import { furtherShards } from '../config/shards.ts';
import { openProject } from '../project/open-project.ts';
import { databasesOf, shardsOf } from '../serve/database.ts';
import { UsageError } from '../usage-error.ts';
import { unconfiguredShard } from './sharded-services.ts';

/** The app that a command names. */
export interface NamedApp {
	readonly path: string | undefined;
	readonly flags: Flags;
}

/** The sharded services of an app. Each connects to a shard when it first needs it. */
export interface OpenShards extends AsyncDisposable {
	readonly services: readonly MoveParts[];
	/** The numbers of the configured shards. */
	readonly configured: readonly number[];
}

/** @throws {UsageError} The app has no sharded service, or no database server. */
export async function openShards({ path, flags }: NamedApp): Promise<OpenShards> {
	const { app, settings } = await openProject(path, flags);
	await warnOfUnreadEnv(settings.projectDir);
	const sharded = app.services.filter((service) => service.sharded !== undefined);
	if (sharded.length === 0)
		throw new UsageError(`No service of '${app.name}' has the option \`sharded\`.`);
	const home = await databasesOf(app, settings);
	if (home === undefined || !('open' in home))
		throw new UsageError(
			"Only PostgreSQL has several shards. Set FLOTILLA_DATABASE or 'databases'.",
		);
	const opened = new AsyncDisposableStack();
	const serverOf = async (shard: number): Promise<Databases | undefined> =>
		shard === 1 ? home : (await shardsOf(app, settings, shard))?.[shard]?.databases;
	const open = async (service: Service, shard: number): Promise<Database> => {
		const { name } = service.contract;
		const server = await serverOf(shard);
		if (server === undefined) throw unconfiguredShard(name, shard);
		const database = await openShard(service, server, opened);
		if (database !== undefined) return database;
		throw new UsageError(
			`'${name}' has no sharded database on the server of shard ${shard}. Use the settings with which the app runs, or start it first.`,
		);
	};
	const host = nodeHost();
	return {
		services: sharded.map((service) => {
			const databases = new Map<number, Promise<Database>>();
			const databaseOf = (shard: number) =>
				databases.getOrInsertComputed(shard, () => open(service, shard));
			return { service, databaseOf, host };
		}),
		configured: [1, ...furtherShards(settings)],
		[Symbol.asyncDispose]: () => opened.disposeAsync(),
	};
}
