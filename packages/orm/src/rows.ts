import type { QueryResult } from 'flotilla';

/** Turns rows by position into objects. The last of two columns with the same name counts, as in `pg`. */
export function rowsByName(
	columns: QueryResult['columns'],
	rows: QueryResult['rows'],
): Record<string, unknown>[] {
	return rows.map((row) => Object.fromEntries(columns.map(({ name }, at) => [name, row[at]])));
}
