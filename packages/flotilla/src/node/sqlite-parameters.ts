import type { DatabaseSync, StatementSync } from 'node:sqlite';
import { codeOf } from '../sql/lexer.ts';

/** A statement without this parameter has too few for their numbers to cost anything. */
const MANY = '?32';

/**
 * Compiles a statement so that binding its values takes linear time. The driver asks for the name of each parameter on each
 * run, and SQLite searches a list for the name of a numbered one. A plain `?` has no name.
 */
export function compiledForBinding(database: DatabaseSync, sql: string): StatementSync {
	const text = sql.includes(MANY) ? withoutNumbers(sql) : sql;
	const statement = database.prepare(text);
	// A column without an alias has its text as its name.
	const isRenamed = text !== sql && statement.columns().some(({ name }) => name.includes('?'));
	return isRenamed ? database.prepare(sql) : statement;
}

/** Replaces the numbers of the parameters by spaces, if they are those that SQLite gives to plain ones. */
function withoutNumbers(sql: string): string {
	const parameters = codeOf(sql, 'sqlite').filter(({ kind }) => kind === 'parameter');
	if (parameters.some(({ value }, index) => value !== `?${index + 1}`)) return sql;
	let [text, from] = ['', 0];
	for (const { value, end } of parameters) {
		text += sql.slice(from, end - value.length) + '?'.padEnd(value.length);
		from = end;
	}
	return text + sql.slice(from);
}
