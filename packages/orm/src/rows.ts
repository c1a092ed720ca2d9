import type { QueryResult } from 'flotilla';
import { rowObjects } from 'flotilla/internal';

/** Converts the value of a column that is not `null`. */
export type Parser = (value: unknown) => unknown;

/** Turns rows by position into objects. The last of two columns with the same name counts, as in `pg`. */
export function rowsByName(
	columns: QueryResult['columns'],
	rows: QueryResult['rows'],
	parsers: readonly Parser[] = [],
): Record<string, unknown>[] {
	return rowObjects(
		rows,
		columns.map(({ name }, from) => ({ name, from, convert: parsers[from] })),
	);
}

/** Parses rows by position, in place. */
export function parseRows(
	rows: QueryResult['rows'],
	parsers: readonly Parser[],
): QueryResult['rows'] {
	for (const row of rows) {
		for (let at = 0; at < parsers.length; at++) {
			if (row[at] !== null) row[at] = (parsers[at] as Parser)(row[at]);
		}
	}
	return rows;
}
