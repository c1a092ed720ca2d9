import { hasPhrase } from 'flotilla/internal/sql';
import { namesIn, parsedSql } from '../database/parsed-sql.ts';
import type { RecordedStatement } from '../recording/records.ts';

/**
 * Whether the result of a query may have shown its handler an earlier change. Selecting a column is not using it.
 *
 * @param columns Those that show the change, if it is known to have updated a row.
 */
export function mayHaveSeen(
	query: RecordedStatement,
	change: RecordedStatement,
	columns?: readonly string[],
): boolean {
	const { verb, target, assigned } = change.shape;
	if (!query.shape.tables.includes(target as string)) return false;
	if (query.shape.hasView || (columns === undefined && verb !== 'update')) return true;
	return (columns ?? assigned).some((column) => mayUse(query, column));
}

function mayUse({ statement, rows = [], used }: RecordedStatement, column: string): boolean {
	const { tokens } = parsedSql(statement.strings);
	const uses =
		namesIn(tokens).filter((name) => name === column).length + Number(hasPhrase(tokens, '*'));
	if (uses === 0) return false;
	// Otherwise it is in a condition or an expression, or has another name in the result.
	const isOnlySelected =
		uses === 1 && Object.keys(rows[0] ?? {}).some((name) => name.toLowerCase() === column);
	return !isOnlySelected || used === undefined || used.has(column);
}
