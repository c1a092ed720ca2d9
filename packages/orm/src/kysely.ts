/**
 * Kysely on PostgreSQL and SQLite.
 *
 * @module
 */

import { Kysely, type KyselyConfig } from 'kysely';
import { type Binding, binding } from './binding.ts';
import { Connection } from './connection.ts';
import { skippingLazyResults } from './kysely/lazy-counts.ts';
import { withBranches } from './kysely/nesting.ts';
import { postgresDialect } from './kysely/postgres.ts';
import { sqliteDialect } from './kysely/sqlite.ts';

export type { Binding, Handle } from './binding.ts';
export { type DriverError, isDriverError } from './driver-error.ts';

/** The options of Kysely, without `dialect`. A plugin or a logger may await nothing outside. */
export type KyselyOptions = Omit<KyselyConfig, 'dialect'>;

const dialects = { postgres: postgresDialect, sqlite: sqliteDialect };

/**
 * Prepares Kysely. Call it once, at the top of a module. Each client writes the SQL of the engine that its service runs on,
 * and its `transaction()` makes a savepoint.
 *
 * @example
 * const db = bindKysely<Database>();
 * const found = await read((t) => db(t).selectFrom('books').selectAll().execute());
 */
export function bindKysely<Database>(options: KyselyOptions = {}): Binding<Kysely<Database>> {
	const plugins = options.plugins?.map(skippingLazyResults) ?? [];
	return binding((t) => {
		const dialect = dialects[t.dialect](new Connection(t));
		return withBranches(new Kysely<Database>({ ...options, plugins, dialect }));
	});
}
