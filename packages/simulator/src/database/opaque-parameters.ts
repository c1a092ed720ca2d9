import { codeOf, isSyntax, replaced } from 'flotilla/internal/sql';
import { memoizedBySql } from './parsed-sql.ts';

/**
 * Hides the parameters of `like` and `limit` from the planner of SQLite by a unary plus. Otherwise
 * SQLite compiles the statement again at each run, which takes ten times as long as a poll itself.
 * A prefix then uses no index, which the small tables of a simulation do not need.
 */
export const withOpaqueParameters: (sql: string) => string = memoizedBySql((sql) => {
	const tokens = codeOf(sql, 'sqlite');
	const parameters = tokens.filter(
		({ kind }, at) =>
			kind === 'parameter' && ['like', 'limit'].some((word) => isSyntax(tokens[at - 1], word)),
	);
	return replaced(
		sql,
		parameters.map(({ start }) => ({ start, end: start, text: '+' })),
	);
});
