/**
 * Drizzle on PostgreSQL.
 *
 * @module
 */

import { is } from 'drizzle-orm';
import { NodePgDatabase, NodePgSession } from 'drizzle-orm/node-postgres';
import { PgDialect, PgTable } from 'drizzle-orm/pg-core';
import { type Binding, binding, checkDialect } from './binding.ts';
import { Connection } from './connection.ts';
import { withReservations } from './drizzle/nesting.ts';
import { type DrizzleOptions, sharedParts } from './drizzle/options.ts';
import { PgPool } from './pg/pool.ts';

export type { Binding, Handle } from './binding.ts';
export { type DriverError, isDriverError } from './driver-error.ts';
export type { DrizzleOptions } from './drizzle/options.ts';

/**
 * Prepares Drizzle for services with `database: { dialect: 'postgres' }`. Call it once, at the top of a module.
 * `transaction()` of its clients makes a savepoint.
 *
 * @throws {TypeError} The schema has a table that is not of `drizzle-orm/pg-core`.
 * @example
 * const db = bindDrizzle({ schema });
 * const found = await read((t) => db(t).select().from(books));
 */
export function bindDrizzle<Schema extends Record<string, unknown> = Record<string, never>>(
	options: DrizzleOptions<Schema> = {},
): Binding<NodePgDatabase<Schema>> {
	const { relations, logger } = sharedParts(options, {
		isOwn: (table) => is(table, PgTable),
		remedy: 'For drizzle-orm/sqlite-core, import @flotilla/orm/drizzle-sqlite.',
	});
	const dialect = new PgDialect(options.casing && { casing: options.casing });
	return binding((t) => {
		checkDialect(t, 'postgres', 'drizzle');
		// Drizzle calls only `query`, `connect` and `release`.
		const pool = new PgPool(new Connection(t)) as never;
		const session = new NodePgSession(pool, dialect, relations, { logger });
		return withReservations(
			new NodePgDatabase<Schema>(dialect, session as never, relations as never),
		);
	});
}
