/**
 * Drizzle on SQLite.
 *
 * @module
 */

import { is } from 'drizzle-orm';
import { BaseSQLiteDatabase, SQLiteAsyncDialect, SQLiteTable } from 'drizzle-orm/sqlite-core';
import { type Binding, binding, checkDialect } from './binding.ts';
import { Connection } from './connection.ts';
import { withReservations } from './drizzle/nesting.ts';
import { type DrizzleOptions, sharedParts } from './drizzle/options.ts';
import { type SqliteRunResult, SqliteSession } from './drizzle/sqlite-session.ts';

export type { Binding, Handle } from './binding.ts';
export { type DriverError, isDriverError } from './driver-error.ts';
export type { DrizzleOptions } from './drizzle/options.ts';
export type { SqliteRunResult } from './drizzle/sqlite-session.ts';

/**
 * Prepares Drizzle for services with `database: { dialect: 'sqlite' }`. Call it once, at the top of a module.
 * `transaction()` of its clients makes a savepoint.
 *
 * @throws {TypeError} The schema has a table that is not of `drizzle-orm/sqlite-core`.
 */
export function bindDrizzle<Schema extends Record<string, unknown> = Record<string, never>>(
	options: DrizzleOptions<Schema> = {},
): Binding<BaseSQLiteDatabase<'async', SqliteRunResult, Schema>> {
	const { relations, logger } = sharedParts(options, {
		isOwn: (table) => is(table, SQLiteTable),
		remedy: 'For drizzle-orm/pg-core, import @flotilla/orm/drizzle.',
	});
	const dialect = new SQLiteAsyncDialect(options.casing && { casing: options.casing });
	return binding((t) => {
		checkDialect(t, 'sqlite', 'drizzle-sqlite');
		const session = new SqliteSession(new Connection(t), { dialect, relations, logger });
		return withReservations(
			new BaseSQLiteDatabase('async', dialect, session as never, relations as never),
		);
	});
}
