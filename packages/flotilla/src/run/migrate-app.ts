import { checkMigrations, migrateTogether, type PendingMigration } from '../database/migrate.ts';
import { waitOptionsOf } from '../database/migration-waits.ts';
import type { Databases } from '../host/database.ts';
import { nodeHost } from '../node/node-host.ts';
import type { App } from '../service/app.ts';
import { Telemetry } from '../telemetry/telemetry.ts';
import { planOf } from './features.ts';
import { closeDatabases, openDatabases } from './open-databases.ts';
import { resolveLimits } from './resolve-limits.ts';
import { servedServices } from './run.ts';
import type { RunOptions } from './run-options.ts';
import { Storage } from './storage.ts';

/** The databases to migrate. */
export interface MigrateOptions
	extends Pick<RunOptions, 'dataDir' | 'appDir' | 'serve' | 'limits'> {
	/** A database server. Default: embedded SQLite. */
	readonly databases?: Databases;
	/** Whether the migrations are only examined and listed. Missing databases are still created, empty. */
	readonly check?: boolean;
}

/**
 * Runs the pending migrations of an app, and no code of its services. No database commits before the
 * migrations of all have succeeded, up to the first with `transaction: false`.
 *
 * @returns The migrations that were pending.
 * @throws {FlotillaError} A migration was rejected, and none took effect if its `effect` is `none`. After an error of a database, some
 *   databases may be migrated completely; run it again.
 */
export async function migrateApp(
	app: App,
	options: MigrateOptions,
): Promise<readonly PendingMigration[]> {
	const host = nodeHost();
	const limits = resolveLimits(options.limits);
	// In one order for all versions, or two runs could wait for each other.
	const services = servedServices(app, options).toSorted((a, b) =>
		a.contract.name < b.contract.name ? -1 : 1,
	);
	await using opened = new AsyncDisposableStack();
	// The services that `serve` omits do not start anywhere else, so their data is not left behind.
	const storage = await Storage.find(app, { ...options, services, host, startsNothing: true });
	const directory = await storage.openDirectory();
	opened.defer(() => directory.release());
	const databases = await openDatabases(services, {
		databases: options.databases ?? host.databases,
		storage,
		rerunShare: 0,
		limits,
	});
	opened.defer(() => closeDatabases(databases));
	const isOnServer = options.databases !== undefined;
	const plans = services.flatMap((service) => planOf(app, service, { databases, isOnServer }));
	const pending: PendingMigration[] = [];
	for (const { database, plan } of plans)
		pending.push(...(await checkMigrations(database, plan, host.crypto)));
	if (options.check) return pending;
	await migrateTogether(plans, host, waitOptionsOf(limits, new Telemetry(host)));
	await storage.record(directory);
	return pending;
}
