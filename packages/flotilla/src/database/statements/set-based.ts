import { type Sql, sql } from './sql.ts';

/**
 * Marks a statement of the platform that may change any number of rows, and cannot be cut into batches because its
 * transaction must be atomic. A replicated database then logs the statement instead of the rows, which may not fit.
 *
 * Every member must get the same result: no time, no chance, no `limit`, no `returning`, and no cascade.
 */
export function setBased(statement: Sql): Sql {
	return sql`${statement} /* flotilla: set-based */`;
}

export function isSetBased(text: string): boolean {
	return text.endsWith('/* flotilla: set-based */');
}
