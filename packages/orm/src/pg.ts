/**
 * A client with the interface of `pg`, for code and libraries that take one.
 *
 * @module
 */

import { Branch } from 'flotilla/internal';
import { type Binding, binding, checkDialect, type Handle } from './binding.ts';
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
	// A transaction from `begin` to `commit` has no function, so only the statements of this client are known to belong to it.
	const branch = new Branch();
	const query: Handle['query'] = (text, values) => branch.run(() => t.query(text, values));
	return new PgPool(new Connection({ dialect: t.dialect, query }));
});
