/**
 * Migrations from a directory of SQL files: `service(contract, { migrations: migrationsFrom(url) }, …)`.
 *
 * @module
 */

export { migrationsFrom } from './node/migration-directory.ts';
