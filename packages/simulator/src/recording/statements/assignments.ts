import { beginsWith, isSyntax, nameOf, type Term } from 'flotilla/internal/sql';
import { parsedSql } from '../../database/parsed-sql.ts';
import type { RecordedStatement } from '../records.ts';
import { constantOf } from './bindings.ts';
import { insertedValues, type StatementWithColumns } from './inserted-values.ts';
import { indexOfOldValue } from './sql-shape.ts';

/** An addition to the old value of a column, or a subtraction from it. */
export interface Sum {
	readonly sign: 1 | -1;
	/** The first operand after the sign, if it is a parameter or a literal. */
	readonly amount: unknown;
	readonly isLiteral: boolean;
	/** Whether the value has no other term than the old one and one operand, which may be a column. */
	readonly isPlain: boolean;
}

/** Returns the expression that a statement assigns to a column; empty if there is none. */
export function assignedTerm({ statement }: StatementWithColumns, column: string): Term {
	const { assignments } = parsedSql(statement.strings);
	return assignments.findLast((one) => one.column.toLowerCase() === column)?.value ?? [];
}

/** Reads an assignment such as `n = n + ?`. */
export function sumOf(write: StatementWithColumns, column: string): Sum | undefined {
	const term = assignedTerm(write, column);
	const at = indexOfOldValue(term, column);
	const sign = (['+', '-'] as const).find((one) => isSyntax(term[at + 1], one));
	if (at === -1 || sign === undefined) return undefined;
	const isOperand = (part: Term): boolean =>
		part.every((token, index) => index % 2 === 0 || isSyntax(token, '.'));
	return {
		sign: sign === '+' ? 1 : -1,
		amount: constantOf(term.slice(at + 2, at + 3), write.statement.values),
		isLiteral: term[at + 2]?.kind === 'number',
		isPlain: isOperand(term.slice(0, at + 1)) && isOperand(term.slice(at + 2)),
	};
}

/**
 * Returns the value that a statement sets a column to, whether it is a parameter or a literal; `undefined` for an expression.
 *
 * @param column One of `shape.assigned`.
 */
export function assignedValue(write: StatementWithColumns, column: string): unknown {
	const term = assignedTerm(write, column);
	const isInserted =
		term.length === 3 && nameOf(term[0]) === 'excluded' && beginsWith(term, '_ . _');
	if (!isInserted) return constantOf(term, write.statement.values);
	const values = insertedValues(write, String(nameOf(term[2])).toLowerCase());
	return values.length === 1 ? values[0] : undefined;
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
	const { condition } = parsedSql(statement.strings);
	return condition.some((token) => constantOf([token], statement.values) === text);
}
