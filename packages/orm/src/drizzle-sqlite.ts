/**
 * Drizzle on SQLite.
 *
 * @module
 */

import { is } from 'drizzle-orm';
import type * as core from 'drizzle-orm/sqlite-core';
import { SQLiteTable } from 'drizzle-orm/sqlite-core';
import { drizzle } from 'drizzle-orm/sqlite-proxy';
import { type Binding, binding, checkDialect } from './binding.ts';
import { Connection } from './connection.ts';
import { derivedClient } from './drizzle/client.ts';
import { checkOptions, type DrizzleOptions, type DrizzleTables } from './drizzle/options.ts';
import { type SqliteRunResult, sqliteDriver } from './drizzle/sqlite-driver.ts';

export type { Binding, Handle } from './binding.ts';
export { type DriverError, isDriverError } from './driver-error.ts';
export type { DrizzleOptions, DrizzleTables } from './drizzle/options.ts';
export type { SqliteRunResult } from './drizzle/sqlite-driver.ts';

/** Each version of Drizzle has one of these classes. */
declare const Database: typeof core extends
	| { BaseSQLiteDatabase: infer Class }
	| { SQLiteAsyncDatabase: infer Class }
	? Class
	: never;

/** The asynchronous client of the installed Drizzle. */
export type SqliteClient<Tables extends DrizzleTables> = InstanceType<
	typeof Database<'async', SqliteRunResult, Tables>
>;

/**
 * Prepares Drizzle 0.45 or 1.0 for services with `database: { dialect: 'sqlite' }`. Call it once, at the top of a module.
 * `transaction()` of its clients makes a savepoint.
 *
 * @throws {TypeError} The schema has a table that is not of `drizzle-orm/sqlite-core`.
 */
export function bindDrizzle<Tables extends DrizzleTables = Record<string, never>>(
	options: DrizzleOptions<Tables> = {},
): Binding<SqliteClient<Tables>> {
	checkOptions(options, {
		isOwn: (table) => is(table, SQLiteTable),
		remedy: 'For drizzle-orm/pg-core, import @flotilla/orm/drizzle.',
	});
	// Drizzle 0.45 reads `casing` only from the third argument, and 1.0 has two.
	const template: object = Reflect.apply(drizzle, undefined, [undefined, options, options]);
	return binding((t) => {
		checkDialect(t, 'sqlite', 'drizzle-sqlite');
		return derivedClient(template, sqliteDriver, new Connection(t)) as SqliteClient<Tables>;
	});
}
