/**
 * A client with the interface of `pg`, for code and libraries that take one.
 *
 * @module
 */

import { type Binding, binding, checkDialect } from './binding.ts';
import { Connection } from './connection.ts';
import { PgPool } from './pg/pool.ts';

export type { Binding, Handle } from './binding.ts';
export { type DriverError, isDriverError } from './driver-error.ts';
export type { PgCallback, PgPool } from './pg/pool.ts';
export type { PgQueryConfig, PgResult } from './pg/result.ts';

/**
 * Returns a client like that of `pg` for a handle on PostgreSQL.
 *
 * @example
 * const { rows } = await tx((t) => pgClient(t).query('select * from books where id = $1', [id]));
 */
export const pgClient: Binding<PgPool> = binding((t) => {
	checkDialect(t, 'postgres', 'pg');
	return new PgPool(new Connection(t));
});
