// Runs apps, and their supporting processes.

export type { PendingMigration } from './database/migrations/migrate.ts';
export type { ReplayVerdict } from './features/sagas/runner/replay-check.ts';
export type { Address, TlsOptions } from './host/network.ts';
export { type Endpoint, type Registry, staticRegistry } from './host/registry.ts';
export { readWhole, writeWhole } from './host/whole-file.ts';
export type { Limits } from './limits.ts';
export { type DnsOptions, dns } from './node/dns-registry.ts';
export { fileRegistry } from './node/file-registry.ts';
export { LogView } from './node/log-view.ts';
export { type Process, processChannel } from './node/process.ts';
export type { CallOrigin, Fleet, Health } from './run/fleet.ts';
export { main } from './run/main.ts';
export {
	type AppDatabases,
	findAppData,
	type MigrateOptions,
	migrateApp,
	openAppDatabases,
} from './run/migrate-app.ts';
export type { MigrationPlace, PlannedDatabase } from './run/migration-order.ts';
export { checkData, checkOptions, checkServices, run } from './run/run.ts';
export type { RunOptions } from './run/run-options.ts';
export { type SagaChecker, sagaChecker } from './run/saga-checker.ts';
export type { StoredData } from './run/stored-data.ts';
export type { PeerAddress, Peers, TransportOptions } from './transport/discovery/peers.ts';
