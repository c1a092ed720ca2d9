import type { Term } from 'flotilla/internal/sql';
import { parsedSql } from '../../database/parsed-sql.ts';
import type { RecordedStatement } from '../records.ts';
import { constantOf } from './bindings.ts';

/** A statement, whose shape may have the columns of its table. */
export type StatementWithColumns = Pick<RecordedStatement, 'statement'> &
	Partial<Pick<RecordedStatement, 'shape'>>;

/**
 * Returns the values that an insert of one row may give to a column: one if the order of its columns is known, and otherwise all.
 * `undefined` stands for an unknown value, such as an expression or a default.
 *
 * @param column In lower case.
 */
export function insertedValues(write: StatementWithColumns, column: string): readonly unknown[] {
	return insertedTerms(write, column).map((term) => constantOf(term, write.statement.values));
}

/** Like `insertedValues`, but returns terms. An unknown one is empty. */
export function insertedTerms(
	{ statement, shape }: StatementWithColumns,
	column: string,
): readonly Term[] {
	const { columns, rows } = parsedSql(statement.strings);
	const [row] = rows;
	if (row === undefined || rows.length > 1) return [[]];
	const order = columns?.map((name) => name.toLowerCase()) ?? shape?.known[0]?.columns;
	return order === undefined ? row : [row[order.indexOf(column)] ?? []];
}
