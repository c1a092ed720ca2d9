import type { Dialect, SqlStatement, SqlValue } from 'flotilla/engine';
import { codeOf } from 'flotilla/internal/sql';
import { truncated } from '../kernel/truncated.ts';
import { memoizedBySql } from './parsed-sql.ts';

/** How much text of a statement a trace entry shows. */
const WORDS_LENGTH = 400;

/** Formats a statement with its values. */
export function statementInWords(
	statement: SqlStatement,
	lengthMax: number = WORDS_LENGTH,
): string {
	const { strings, values } = asTemplate(statement);
	const words = values.map(valueInWords);
	const text = strings.reduce((left, right, index) => `${left}${words[index - 1]}${right}`);
	return truncated(text.replaceAll(/\s+/g, ' ').trim(), lengthMax);
}

export function valueInWords(value: SqlValue): string {
	if (typeof value === 'bigint') return String(value);
	const isJson = typeof value === 'object' && value !== null && 'json' in value;
	return isJson ? `'${value.json}'` : JSON.stringify(value);
}

/** SQL without its placeholders, and the index of the value for each. */
interface Split {
	readonly strings: readonly string[];
	readonly indexes: readonly number[];
}

const splits = new WeakMap<readonly string[], Split>();

/** Splits the statement of a query library at its placeholders. Returns a template as it is. */
export function asTemplate(statement: SqlStatement): SqlStatement {
	if (!statement.isRaw || statement.values.length === 0) return statement;
	const { strings, indexes } = splits.getOrInsertComputed(statement.strings, () =>
		split(statement.strings.join('')),
	);
	return { strings, values: indexes.map((index) => statement.values[index] ?? null) };
}

const split = memoizedBySql((text): Split => {
	const parametersIn = (dialect: Dialect) =>
		codeOf(text, dialect).filter(({ kind }) => kind === 'parameter');
	// In PostgreSQL, `?` is an operator.
	const numbered = parametersIn('postgres');
	const places = numbered.length > 0 ? numbered : parametersIn('sqlite');
	const starts = [0, ...places.map(({ end }) => end)];
	return {
		strings: starts.map((start, index) => text.slice(start, places[index]?.start)),
		indexes: places.map(({ value }, index) => (Number(value.slice(1)) || index + 1) - 1),
	};
});
