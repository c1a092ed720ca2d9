// The internal names that load the whole runtime, which a short command must not wait for.

export type { PendingMigration } from './database/migrations/migrate.ts';
export type { ReplayVerdict } from './features/sagas/runner/replay-check.ts';
export {
	type AppDatabases,
	findAppData,
	type MigrateOptions,
	migrateApp,
	openAppDatabases,
	type ShardPlan,
} from './run/migrate-app.ts';
export type { MigrationPlace, PlannedDatabase } from './run/migration-order.ts';
export { preloadRuntime } from './run/preload.ts';
export { checkData, checkOptions, checkServices } from './run/run.ts';
export { type SagaChecker, sagaChecker } from './run/saga-checker.ts';
export { checkShards } from './run/shard-options.ts';
export { hasEmbeddedFile, pgliteOf, type StoredData } from './run/stored-data.ts';
