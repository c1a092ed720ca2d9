import type { OutputOf, Schema } from '../../contract/schema.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import { databaseLimits } from '../limits.ts';
import type { Reader, Writer } from '../session/session.ts';
import { identifier, type Sql, type SqlParameter, sql } from '../statements/sql.ts';
import { snakeCase } from './row-columns.ts';

/** New values by property, as parameters of SQL: `json(value)` for a JSON column, `undefined` for null. */
export type RowChanges<Row> = { readonly [Name in Exclude<keyof Row, 'version'>]?: SqlParameter };

/** The end of a change. `row` is the row as it is now; only `changed` has written anything. */
export type RowChange<Row> =
	{ readonly outcome: 'changed' | 'stale'; readonly row: Row } | { readonly outcome: 'missing' };

/** The rows of a table with optimistic locking (Kung and Robinson, 1981). */
export interface VersionedRows<Row> {
	/** Returns the row with this key; `undefined` if there is none. */
	find(t: Reader, key: string | number): Promise<Row | undefined>;

	/**
	 * Reads a row, and writes the changes that `decide` returns together with the next version. If another change
	 * comes in between, it reads and decides again.
	 *
	 * @param decide May run more than once. It may throw a declared error.
	 * @param options.expect The version that the caller has seen. With another one the outcome is `stale`, and
	 * `decide` does not run.
	 * @throws {FlotillaError} `FLOTILLA_DATABASE_CONTENTION` after 10 attempts; this change has written nothing.
	 */
	change(
		t: Writer,
		key: string | number,
		decide: (row: Row) => RowChanges<Row>,
		options?: { readonly expect?: number | undefined },
	): Promise<RowChange<Row>>;
}

/**
 * Describes a table whose column `version` (`bigint not null`) counts the changes of each row. Other statements that
 * change a row must count too: `set version = version + 1`.
 *
 * @param options.row Decodes a row. It must have the property `version`.
 * @param options.key The property of a unique column.
 * @example
 * const stocks = versionedRows('stock', { row: Stock, key: 'sku' });
 * const { outcome } = await stocks.change(t, sku, () => ({ onHand }), { expect: version });
 */
export function versionedRows<S extends Schema>(
	table: string,
	options: {
		readonly row: S & (OutputOf<S> extends { readonly version: number } ? unknown : never);
		readonly key: keyof OutputOf<S> & string;
	},
): VersionedRows<OutputOf<S>> {
	const schema: S = options.row;
	const rows = identifier(table);
	const keyColumn = identifier(snakeCase(options.key));
	const find = (t: Reader, key: string | number): Promise<OutputOf<S> | undefined> =>
		t.first(schema)`select * from ${rows} where ${keyColumn} = ${key}`;
	return {
		find,
		async change(t, key, decide, { expect } = {}) {
			for (let attempts = 0; attempts < databaseLimits.rowUpdateAttempts; attempts++) {
				const row = await find(t, key);
				if (row === undefined) return { outcome: 'missing' };
				const { version } = row as { readonly version: number };
				if (expect !== undefined && version !== expect) return { outcome: 'stale', row };
				const changed = await t.first(schema)`
					update ${rows} set ${assignments(decide(row))}
					where ${keyColumn} = ${key} and version = ${version} returning *`;
				if (changed !== undefined) return { outcome: 'changed', row: changed };
			}
			const message = `A row of '${table}' was not changed: other changes came first ${databaseLimits.rowUpdateAttempts} times. Await each change of a row before the next one.`;
			throw new FlotillaError('FLOTILLA_DATABASE_CONTENTION', message);
		},
	};
}

/** Ignores `version`, so that `{ ...row, onHand }` cannot keep the old one. */
function assignments({ version: _, ...changes }: Readonly<Record<string, SqlParameter>>): Sql {
	return Object.entries(changes).reduce(
		(left, [property, value]) => sql`${left}, ${identifier(snakeCase(property))} = ${value}`,
		sql`version = version + 1`,
	);
}
