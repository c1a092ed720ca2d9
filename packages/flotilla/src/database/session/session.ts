import type { OutputOf, Schema } from '../../contract/schema.ts';
import type { Dialect, RawColumn } from '../../host/database.ts';
import type { ParameterValue, SqlParameter } from '../statements/sql.ts';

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
	/** The engine on which the service runs now. */
	readonly dialect: Dialect;
	/** Returns the only row. Rejects with `FLOTILLA_ROW_COUNT` if there is none or more than one. */
	one<S extends Schema>(schema: S): SqlTag<OutputOf<S>>;
	/** Returns the first row; `undefined` if there is none. */
	first<S extends Schema>(schema: S): SqlTag<OutputOf<S> | undefined>;
	/** Returns all rows, at most the limit `rowsPerQuery` (100_000 by default). */
	all<S extends Schema>(schema: S): SqlTag<OutputOf<S>[]>;
	/**
	 * Returns any number of rows in pages, through a cursor of PostgreSQL. The loop is a part of the transaction, so it may
	 * await only statements. Rejects with `FLOTILLA_DATABASE_STATEMENT` on SQLite.
	 *
	 * @param size The rows of a page: 1 to the limit `rowsPerQuery`. Default: 1_000, or that limit.
	 * @example
	 * for await (const page of t.pages(Payment)`select * from payments`) for (const one of page) add(one);
	 */
	pages<S extends Schema>(
		schema: S,
		size?: number,
	): (
		strings: TemplateStringsArray,
		...parameters: readonly SqlParameter[]
	) => AsyncIterable<OutputOf<S>[]>;
	/**
	 * Runs one statement of a query library, and decodes nothing. `begin`, `commit`, `rollback` and the statements for
	 * savepoints work on savepoints of this transaction. Returns at most the limit `rowsPerQuery`.
	 *
	 * @param text Has the placeholders of the engine: `$1` on PostgreSQL, `?` on SQLite.
	 * @throws {FlotillaError} As for any statement, with the driver's error as its `cause`; `FLOTILLA_TX_CLOSED` after the
	 *   end of the transaction.
	 */
	query(text: string, values?: readonly (ParameterValue | undefined)[]): Promise<QueryResult>;
}

/** The result of `t.query`. */
export interface QueryResult {
	readonly columns: readonly RawColumn[];
	/**
	 * The values by position. PostgreSQL: the server's text, or null. SQLite: null, a string, bytes, a number, or a `bigint`
	 * beyond 2^53 - 1.
	 */
	readonly rows: unknown[][];
	/** The number of inserted, updated or deleted rows. Read it only if you need it: a write then costs a round trip. */
	readonly changes: number;
}

/** Reads and writes within one transaction. */
export interface Writer extends Reader {
	/** Runs a statement that changes rows. Resolves with the number of changed rows. */
	readonly run: SqlTag<{ readonly changes: number }>;
	/**
	 * Runs `work` as a nested transaction. If it throws, its writes, events, jobs and sagas are undone, and the caller may
	 * catch the error and continue, also after a rejected statement. A lost conflict still repeats the whole transaction.
	 * If its rollback also undoes work from outside `work`, the whole transaction fails with `FLOTILLA_TX_NESTED`.
	 */
	savepoint<T>(work: () => Promise<T> | T): Promise<T>;
}
