import type { QueryResult } from 'flotilla';

/** Turns rows by position into objects. Of two columns with the same name the last one counts, as in `pg`. */
export function rowsByName(
	columns: QueryResult['columns'],
	rows: QueryResult['rows'],
): Record<string, unknown>[] {
	return rows.map((row) => Object.fromEntries(columns.map(({ name }, at) => [name, row[at]])));
}
