/**
 * Drizzle on PostgreSQL.
 *
 * @module
 */

import { is } from 'drizzle-orm';
import { drizzle, type NodePgDatabase } from 'drizzle-orm/node-postgres';
import { PgTable } from 'drizzle-orm/pg-core';
import { type Binding, binding, checkDialect } from './binding.ts';
import { Connection } from './connection.ts';
import { derivedClient } from './drizzle/client.ts';
import { checkOptions, type DrizzleOptions, type DrizzleTables } from './drizzle/options.ts';
import { PgPool } from './pg/pool.ts';

export type { Binding, Handle } from './binding.ts';
export { type DriverError, isDriverError } from './driver-error.ts';
export type { DrizzleOptions, DrizzleTables } from './drizzle/options.ts';

/**
 * Prepares Drizzle 0.45 or 1.0 for services with `database: { dialect: 'postgres' }`. Call it once, at the top of a module.
 * `transaction()` of its clients makes a savepoint.
 *
 * @throws {TypeError} The schema has a table that is not of `drizzle-orm/pg-core`.
 * @example
 * const db = bindDrizzle({ schema }); // In Drizzle 1.0: { relations }
 * const found = await read((t) => db(t).select().from(books));
 */
export function bindDrizzle<Tables extends DrizzleTables = Record<string, never>>(
	options: DrizzleOptions<Tables> = {},
): Binding<NodePgDatabase<Tables>> {
	checkOptions(options, {
		isOwn: (table) => is(table, PgTable),
		remedy: 'For drizzle-orm/sqlite-core, import @flotilla/orm/drizzle-sqlite.',
	});
	const template = drizzle.mock(options);
	return binding((t) => {
		checkDialect(t, 'postgres', 'drizzle');
		return derivedClient(template, pgDriver, new Connection(t)) as NodePgDatabase<Tables>;
	});
}

/** Drizzle would take a second connection from a pool, so it gets only `query`. */
function pgDriver(connection: Connection): object {
	const pool = new PgPool(connection);
	return { client: { query: pool.query.bind(pool) } };
}
