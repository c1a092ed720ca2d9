import type { OutputOf, Schema } from '../contract/schema.ts';
import type { SqlParameter } from './sql.ts';

/** A tagged template that runs one statement. */
export type SqlTag<Result> = (
	strings: TemplateStringsArray,
	...parameters: readonly SqlParameter[]
) => Promise<Result>;

/**
 * Reads one snapshot. A schema decodes the rows: column `created_at` becomes property `createdAt`,
 * 0 and 1 become booleans and text becomes JSON where the schema requires it, and null is omitted
 * for optional properties.
 */
export interface Reader {
	/** Returns the only row. Rejects with `FLOTILLA_ROW_COUNT` if there is none or more than one. */
	one<S extends Schema>(schema: S): SqlTag<OutputOf<S>>;
	/** Returns the first row; `undefined` if there is none. */
	first<S extends Schema>(schema: S): SqlTag<OutputOf<S> | undefined>;
	/** Returns all rows, at most the limit `rowsPerQuery` (10_000 by default). */
	all<S extends Schema>(schema: S): SqlTag<OutputOf<S>[]>;
}

/** Reads and writes within one transaction. */
export interface Writer extends Reader {
	/** Runs a statement that changes rows. Resolves with the number of changed rows. */
	readonly run: SqlTag<{ readonly changes: number }>;
}
