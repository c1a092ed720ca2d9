// The server rounds a `numeric` quotient to an arbitrary number of digits, so no exact value exists. It does not report
// how it computed a column, so this reads the select list.

const TOKEN = /'(?:[^']|'')*'|"(?:[^"]|"")*"|--[^\n]*|\/\*[\s\S]*?\*\/|\w+|\S/g;
const DIVIDES = /^(?:\/|avg|stddev(?:_pop|_samp)?|variance|var_pop|var_samp)$/;
const BEGINS_LIST = /^(?:select|returning)$/;
const ENDS_LIST = /^(?:from|where|group|order|limit)$/;
const COMBINES = /^(?:union|intersect|except)$/;

/**
 * The positions of the result columns whose own expression divides or averages. A column that is only passed on from
 * a subquery, or follows a `*`, does not count: it then arrives exactly or fails.
 */
export function quotientsOf(statement: string): ReadonlySet<number> {
	const positions = new Set<number>();
	/** The column that is being read; `undefined` outside of the outermost list. */
	let position: number | undefined;
	let depth = 0;
	const tokens = statement.toLowerCase().match(TOKEN) ?? [];
	for (const [index, token] of tokens.entries()) {
		if (token === '(' || token === '[') depth++;
		else if (token === ')' || token === ']') depth--;
		else if (position !== undefined && DIVIDES.test(token)) positions.add(position);
		else if (depth === 0 && COMBINES.test(token)) return new Set();
		else if (depth === 0 && BEGINS_LIST.test(token)) {
			positions.clear();
			position = 0;
		} else if (depth === 0 && position !== undefined) {
			// A `*` that multiplies has an operand after it.
			const isStar = token === '*' && tokens[index + 1] === ',';
			if (ENDS_LIST.test(token) || isStar) position = undefined;
			else if (token === ',') position++;
		}
	}
	return positions;
}
