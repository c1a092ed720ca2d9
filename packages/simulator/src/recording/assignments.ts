import { bindingsOf } from './bindings.ts';
import { insertedValues, type StatementWithColumns } from './inserted-values.ts';
import type { RecordedStatement } from './records.ts';

const CONSTANTS: Readonly<Record<string, boolean | null>> = {
	true: true,
	false: false,
	null: null,
};

/**
 * Returns the value that a statement sets a column to, whether it is a parameter or a literal; `undefined` for an expression.
 *
 * @param column One of `shape.assigned`.
 */
export function assignedValue(write: StatementWithColumns, column: string): unknown {
	const { statement } = write;
	const [assignments = ''] = statement.strings
		.join('?')
		.replaceAll('"', '')
		.split(/\b(?:where|returning)\b/i, 1);
	const assigning = (value: string) =>
		new RegExp(`\\b${column}\\s*=\\s*(?:${value})\\s*(?:,|$)`, 'i');
	const role = assigning(`excluded\\.${column}`).test(assignments) ? 'inserted' : 'assigned';
	const bound = bindingsOf(statement).findLast(
		(use) => use.role === role && use.column.toLowerCase() === column,
	);
	if (bound !== undefined) return bound.value;
	if (role === 'inserted') {
		const values = insertedValues(write, column);
		return values.length === 1 ? values[0] : undefined;
	}
	const literal = assigning(`'([^']*)'|(true|false|null|\\d+)`);
	const [, text, word] = literal.exec(assignments) ?? [];
	if (word === undefined) return text;
	return /\d/.test(word) ? Number(word) : CONSTANTS[word.toLowerCase()];
}

/**
 * Returns the value of a column in the first row of a result.
 *
 * @param column One of `shape.assigned`. It is in lower case, whereas a row keeps the case of a quoted name.
 */
export function returnedValue({ rows }: Pick<RecordedStatement, 'rows'>, column: string): unknown {
	return Object.entries(rows?.[0] ?? {}).find(([name]) => name.toLowerCase() === column)?.[1];
}

/** Whether two statements are known to set a column to the same value. */
export function assignSameValue(
	left: RecordedStatement,
	right: RecordedStatement,
	column: string,
): boolean {
	const value = assignedValue(left, column);
	return value !== undefined && value === assignedValue(right, column);
}

/** Whether the condition of a statement has a string, as a parameter or a literal. */
export function conditionHas(
	{ statement }: Pick<RecordedStatement, 'statement'>,
	text: string,
): boolean {
	return conditionStringsOf({ statement }).includes(text);
}

/** The strings in the condition of a statement, whether they are parameters or literals. */
export function conditionStringsOf({
	statement,
}: Pick<RecordedStatement, 'statement'>): readonly string[] {
	const [, ...conditions] = statement.strings.join('?').split(/\bwhere\b/i);
	const literals = conditions.flatMap((condition) => condition.match(/'[^']*'/g) ?? []);
	const parameters = bindingsOf(statement).flatMap(({ role, value }) =>
		role === 'selecting' && typeof value === 'string' ? value : [],
	);
	return [...literals.map((literal) => literal.slice(1, -1)), ...parameters];
}
