import type { SqlStatement, SqlValue } from 'flotilla/engine';
import { truncated } from '../kernel/truncated.ts';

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

function valueInWords(value: SqlValue): string {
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

/** Literals, quoted names and comments, which only hide what they contain; or a placeholder. */
const TOKEN = /'[^']*'|"[^"]*"|--.*|\/\*[\s\S]*?\*\/|\$(\d+)|\?/g;

function split(text: string): Split {
	const tokens = [...text.matchAll(TOKEN)];
	const numbered = tokens.filter(([, number]) => number !== undefined);
	// In PostgreSQL, `?` is an operator.
	const places = numbered.length > 0 ? numbered : tokens.filter(([token]) => token === '?');
	const starts = [0, ...places.map((place) => place.index + place[0].length)];
	return {
		strings: starts.map((start, index) => text.slice(start, places[index]?.index)),
		indexes: places.map(([, number], index) => (number === undefined ? index : Number(number) - 1)),
	};
}
