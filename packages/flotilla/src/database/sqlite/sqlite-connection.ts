import type { RawColumn, SqlRow } from '../../host/database.ts';

/** A parameter of a SQLite statement. A `bigint` is bound as an integer, a number as a real. */
export type SqliteValue = null | string | number | bigint | Uint8Array;

/**
 * A connection to one SQLite database: the part of a driver that the platform needs.
 *
 * All methods are synchronous. Failures throw an error whose `errcode` is SQLite's extended result
 * code; errors of the driver itself have none.
 */
export interface SqliteConnection {
	/** Whether a transaction is open. Some failures end it. */
	readonly inTransaction: boolean;
	/** Compiles exactly one statement, with parameters `?1`, `?2` and so on. */
	prepare(sql: string): SqliteStatement;
	/** Runs statements separated by semicolons. */
	exec(sql: string): void;
	/**
	 * Rolls back an open transaction and closes. The last connection, if it may write, empties the
	 * write-ahead log.
	 */
	close(): void;
}

/** A connection with SQLite's session extension (https://sqlite.org/sessionintro.html). */
export interface ChangesetConnection extends SqliteConnection {
	/** Records changed rows until the returned function is called, once. That gives their keys and new values. */
	recordChanges(): () => Uint8Array;
	/** Applies recorded changes, all or none. A missing row or a taken key fails like a constraint. */
	applyChanges(changes: Uint8Array): void;
}

/**
 * Default: `plain`, which returns integers as numbers, and throws for one beyond 2^53 - 1. See `hasSchema` and `isRaw` of
 * `SqlStatement` for the others.
 */
export type RowForm = 'plain' | 'typed' | 'raw';

/** A compiled statement. It stays valid until its connection closes, even if the schema changes. */
export interface SqliteStatement {
	/** Its result columns. A query has some, and so has a statement with `returning`. */
	columns(): readonly RawColumn[];
	all(values: readonly SqliteValue[], form?: RowForm): readonly SqlRow[];
	/** @returns The number of inserted, updated or deleted rows. */
	run(values: readonly SqliteValue[]): number;
}
