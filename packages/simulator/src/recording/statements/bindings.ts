import type { SqlStatement, SqlValue } from 'flotilla/engine';
import { isSyntax, nameOf, type Term, type Token } from 'flotilla/internal/sql';
import { type ParsedSql, parsedSql } from '../../database/parsed-sql.ts';
import { memoized } from '../../kernel/collections.ts';

/** The use of a parameter. */
interface Use {
	/**
	 * - `inserted`: in the list after `values`, if the insert names its columns.
	 * - `selecting`: in the condition.
	 * - `assigned`: elsewhere.
	 */
	readonly role: 'inserted' | 'assigned' | 'selecting';
	/** The column that it is inserted into, or that stands before its `=` or `in`. Empty if there is none. */
	readonly column: string;
	/** The table or the alias before that column. */
	readonly qualifier?: string | undefined;
	/** The column that stands before its `<>`, `!=` or `not in`. */
	readonly excludedFrom?: string | undefined;
	/** Its position in the row of an insert that does not name its columns. */
	readonly place?: number;
	/** Whether it follows a `+` or a `-`. */
	readonly isSummand?: boolean;
}

export interface Binding extends Use {
	readonly value: SqlValue;
}

const ARITHMETIC = ['+', '-', '*', '/', '%', '||', '|'];

/** Returns the parameters of a template with their uses. */
export function bindingsOf({ strings, values }: SqlStatement): readonly Binding[] {
	const uses = usesOf(parsedSql(strings));
	return strings.slice(1).map((_, index) => ({
		...(uses.get(index) ?? { role: 'assigned', column: '' }),
		value: values[index] as SqlValue,
	}));
}

/** Returns the value of a term that is a parameter or a literal; `undefined` for an expression. */
export function constantOf(term: Term, values: readonly unknown[]): unknown {
	const [token, next] = term;
	if (term.length === 2 && isSyntax(token, '-') && next?.kind === 'number')
		return -Number(next.value);
	if (token === undefined || next !== undefined) return undefined;
	if (token.kind === 'parameter') return values[indexOf(token)];
	if (token.kind === 'string') return token.value;
	if (token.kind === 'number') return Number(token.value);
	return token.kind === 'word' ? CONSTANTS.get(token.value) : undefined;
}

const CONSTANTS: ReadonlyMap<string, boolean | null> = new Map([
	['true', true],
	['false', false],
	['null', null],
]);

function indexOf({ value }: Token): number {
	return Number(value.slice(1)) - 1;
}

const usesOf = memoized((parsed: ParsedSql): ReadonlyMap<number, Use> => {
	const { plain, columns, rows, assignments } = parsed;
	const condition = new Set(parsed.condition);
	const placed = new Map<Token, Use>();
	for (const [place, term] of rows.flatMap((row) => [...row.entries()])) {
		const column = columns?.[place];
		const use: Use =
			column === undefined ? { role: 'assigned', column: '', place } : { role: 'inserted', column };
		for (const token of term) placed.set(token, use);
	}
	for (const { column, value } of assignments) {
		for (const token of value)
			placed.set(token, { role: 'assigned', column: value.length === 1 ? column : '' });
	}
	const uses = new Map<number, Use>();
	for (const [at, token] of plain.entries()) {
		if (token.kind !== 'parameter') continue;
		const role = condition.has(token) ? 'selecting' : 'assigned';
		const isSummand = isSyntax(plain[at - 1], '+') || isSyntax(plain[at - 1], '-');
		const use = placed.get(token) ?? { role, ...comparisonAt(plain, at) };
		uses.set(indexOf(token), { ...use, isSummand });
	}
	return uses;
});

/** Returns the column that equals a parameter, or differs from it. A parameter that is only an operand has none. */
function comparisonAt(tokens: Term, at: number): Omit<Use, 'role'> {
	const is = (index: number, ...values: readonly string[]): boolean =>
		values.some((value) => isSyntax(tokens[index], value));
	if (is(at + 1, ...ARITHMETIC)) return { column: '' };
	let first = at;
	while (is(first - 1, ',') && !is(first - 2, ')')) first -= 2;
	const isInList = is(first - 1, '(') && is(first - 2, 'in');
	const isNegated = isInList ? is(first - 3, 'not') : is(at - 1, '<>', '!=');
	if (!isInList && !isNegated && !is(at - 1, '=')) return { column: '' };
	const place = isInList ? first - 3 - Number(isNegated) : at - 2;
	const column = nameOf(tokens[place]);
	if (isNegated) return { column: '', excludedFrom: column };
	const qualifier = is(place - 1, '.') ? nameOf(tokens[place - 2]) : undefined;
	return { column: column ?? '', qualifier };
}
