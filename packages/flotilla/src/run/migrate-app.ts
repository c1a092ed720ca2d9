import type { PendingMigration } from '../database/migrations/migrate.ts';
import { sql } from '../database/statements/sql.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Databases } from '../host/database.ts';
import type { Host } from '../host/host.ts';
import { homeShard } from '../host/registry.ts';
import { nodeHost } from '../node/node-host.ts';
import type { App } from '../service/app.ts';
import { shardToolsOf } from '../service/shard-tools.ts';
import { Telemetry } from '../telemetry/telemetry.ts';
import { planOf } from './features.ts';
import type { OrderOptions, PlannedDatabase } from './migration-order.ts';
import { closeDatabases, openDatabases } from './open-databases.ts';
import { resolveLimits } from './resolve-limits.ts';
import { servedServices } from './run.ts';
import type { RunOptions } from './run-options.ts';
import { checkShards, shardNumbers, siblingsOf } from './shard-options.ts';
import { Storage } from './storage.ts';
import type { StoredData } from './stored-data.ts';

/** The databases to migrate. */
export interface MigrateOptions
	extends Pick<RunOptions, 'dataDir' | 'appDir' | 'serve' | 'limits' | 'shards'> {
	/** A database server. Default: embedded SQLite. */
	readonly databases?: Databases;
	/** Whether the migrations are only examined and listed. Missing databases are still created, empty. */
	readonly check?: boolean;
}

/**
 * Runs the pending migrations of an app, and no code of its services. No database commits before the
 * migrations of all have succeeded, up to the first with `transaction: false`. On a server, one waits at most 3 s for the others.
 * Services that share a schema, and new ones in one database, commit in turn instead, in an order that works.
 *
 * A sharded service is migrated on all its shards, which then get their guards, so that a process need not own the tables.
 *
 * @returns The migrations that were pending. Those of a further shard have its number.
 * @throws {FlotillaError} A migration was rejected, and none took effect if its `effect` is `none`. After an error of a database, some
 *   databases may be migrated completely; run it again.
 */
export async function migrateApp(
	app: App,
	options: MigrateOptions,
): Promise<readonly (PendingMigration & { readonly shard?: number })[]> {
	await using opened = await openAppDatabases(app, options);
	for (const { database } of opened.plans) {
		const service = app.services.find(({ contract }) => contract.name === database.name);
		if (service) shardToolsOf(service)?.check(service, app, database.dialect);
	}
	const pending = [];
	for (const plan of opened.plans) {
		const place = plan.shard === homeShard ? {} : { shard: plan.shard };
		pending.push(...(await opened.check([plan])).map((one) => ({ ...one, ...place })));
	}
	if (options.check) return pending;
	await opened.migrate(opened.plans);
	await opened.record();
	for (const plan of opened.plans) await opened.prepare(plan);
	return pending;
}

/** A database, and its shard. That of a service which is not sharded counts as shard 1. */
export interface ShardPlan extends PlannedDatabase {
	readonly shard: number;
}

/** The databases of an app without its services. Embedded ones are locked until they are disposed of. */
export interface AppDatabases extends AsyncDisposable {
	/** In the order of their shards. */
	readonly plans: readonly ShardPlan[];
	/** The directory with the files of a service's database. */
	directoryOf(service: string): string;
	/** Returns the pending migrations, and changes nothing. */
	check(plans: readonly PlannedDatabase[]): Promise<readonly PendingMigration[]>;
	migrate(plans: readonly PlannedDatabase[], options?: OrderOptions): Promise<void>;
	/** Returns the names of the services that may use each other's tables, for each database of a server that has such. */
	neighbours(plans: readonly PlannedDatabase[]): Promise<readonly (readonly string[])[]>;
	/** Gives the migrated database of a sharded service its identity and its guards. */
	prepare(plan: ShardPlan): Promise<void>;
	/** Records in the data directory where the databases are. */
	record(): Promise<void>;
}

/**
 * Lists the data that an app has in its directories on this machine. It opens and locks nothing, so the app may be running.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`: the data of the services in `serve` is elsewhere than the options say.
 */
export async function findAppData(
	app: App,
	options: Pick<MigrateOptions, 'dataDir' | 'databases' | 'serve'>,
): Promise<readonly StoredData[]> {
	return (
		await Storage.find(app, {
			...options,
			services: servedServices(app, options),
			host: nodeHost(),
			startsNothing: true,
		})
	).stored;
}

/**
 * Opens the databases of an app for a tool, and creates missing ones, empty.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_MISMATCH`, `FLOTILLA_LOCKED`, or an error of a database.
 */
export async function openAppDatabases(
	app: App,
	options: Omit<MigrateOptions, 'check'> & { readonly host?: Host | undefined },
): Promise<AppDatabases> {
	// A process without databases does not load these.
	const { checkMigrations, migrateTogether } = await import('../database/migrations/migrate.ts');
	const { waitOptionsOf } = await import('../database/migrations/migration-waits.ts');
	const { migrateInOrder, neighboursAmong } = await import('./migration-order.ts');
	const { host = nodeHost() } = options;
	const limits = resolveLimits(options.limits);
	checkShards(options, app.services);
	// In one order for all versions, or two runs could wait for each other.
	const services = servedServices(app, options).toSorted((a, b) =>
		a.contract.name < b.contract.name ? -1 : 1,
	);
	await using opened = new AsyncDisposableStack();
	// The services that `serve` omits do not start anywhere else, so their data is not left behind.
	const storage = await Storage.find(app, { ...options, services, host, startsNothing: true });
	const directory = await storage.openDirectory();
	opened.defer(() => directory.release());
	const isOnServer = options.databases !== undefined;
	const plans: ShardPlan[] = [];
	for (const shard of shardNumbers(options)) {
		const own = services.filter(({ sharded }) => shard === homeShard || sharded !== undefined);
		const databases = await openDatabases(own, {
			databases: options.shards?.[shard]?.databases ?? options.databases ?? host.databases,
			storage,
			rerunShare: 0,
			isTool: true,
			limits,
		});
		opened.defer(() => closeDatabases(databases));
		const planned = own.flatMap((service) => planOf(app, service, { databases, isOnServer }));
		plans.push(...planned.map((one) => ({ ...one, shard })));
	}
	await rejectSharedDatabases(plans);
	const kept = opened.move();
	const check: AppDatabases['check'] = async (checked) => {
		const pending: PendingMigration[] = [];
		for (const { database, plan } of checked)
			pending.push(...(await checkMigrations(database, plan, host.crypto)));
		return pending;
	};
	const migrate = (together: readonly PlannedDatabase[]): Promise<void> =>
		migrateTogether(together, host, waitOptionsOf(limits, new Telemetry(host)));
	const listed = app.services.map(({ contract }) => contract.name);
	return {
		plans,
		directoryOf: (service) => storage.directoryOf(service),
		check,
		migrate: (migrated, order) => migrateInOrder(migrated, { check, migrate, listed, ...order }),
		neighbours: async (among) =>
			(await neighboursAmong(among)).map((group) => group.map(({ database }) => database.name)),
		prepare: async ({ database, shard }) => {
			const service = services.find(({ contract }) => contract.name === database.name);
			const parts = { database, shard, host, siblings: siblingsOf(app, options) };
			if (service) await shardToolsOf(service)?.prepare({ service, ...parts });
		},
		record: () => storage.record(directory),
		[Symbol.asyncDispose]: () => kept.disposeAsync(),
	};
}

/** The migrations of two shards in one place would wait for each other, and a restore would fill it twice. */
async function rejectSharedDatabases(plans: readonly ShardPlan[]): Promise<void> {
	const query = sql`select concat_ws('/', extract(epoch from pg_postmaster_start_time()), current_database(), current_schema()) as id`;
	for (const [name, shards] of Map.groupBy(plans, ({ database }) => database.name)) {
		const seen = new Map<unknown, number>();
		for (const { database, shard } of shards.length > 1 ? shards : []) {
			const { rows } = await database.snapshot((session) => session.query(query));
			const first = seen.getOrInsert(rows[0]?.id, shard);
			if (first === shard) continue;
			const message = `The shards ${first} and ${shard} of '${name}' have the same database. Give each its own server, database or prefix.`;
			throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
		}
	}
}
