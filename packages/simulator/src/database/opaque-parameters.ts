/** Strings, quoted names and comments, which stay as they are; or a keyword before a parameter. */
const BEFORE_PARAMETER = /'[^']*'|"[^"]*"|--.*|\/\*[\s\S]*?\*\/|\b(like|limit)\s+(?=\?)/gi;

/**
 * Hides the parameters of `like` and `limit` from the planner of SQLite by a unary plus. Otherwise
 * SQLite compiles the statement again at each run, which takes ten times as long as a poll itself.
 * A prefix then uses no index, which the small tables of a simulation do not need.
 */
export function withOpaqueParameters(sql: string): string {
	return sql.replaceAll(BEFORE_PARAMETER, (found, keyword) => (keyword ? `${found}+` : found));
}
