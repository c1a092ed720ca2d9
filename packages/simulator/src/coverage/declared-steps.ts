import jsTokens from 'js-tokens';

/** A step that the code of a saga names, whether or not a run reaches it. */
export interface DeclaredStep {
	readonly name: string;
	readonly isCompensable: boolean;
}

type Tokens = readonly string[];

const MAY_HAVE_STEPS = /\.\s*(?:step|tx)\b/;
const SPACE = /WhiteSpace|LineTerminator|Comment/;
/** A name with an escape is left to the run, which knows its value. */
const LITERAL = /^(['"`])([^\\]+)\1$/;
const OPENS = /^[([{]$|^`.*\$\{$/s;
const CLOSES = /^[)\]}]$|^\}.*`$/s;
const COMPENSATION = /^['"]?compensate(?:With)?['"]?$/;

/** Finds the steps with literal names in the source of a function. It does not see those of the functions that it calls. */
export function declaredSteps(source: string): readonly DeclaredStep[] {
	if (!MAY_HAVE_STEPS.test(source)) return [];
	const tokens = [...jsTokens(source)].flatMap(({ type, value }) =>
		SPACE.test(type) ? [] : value,
	);
	return tokens.flatMap((token, index) => {
		const isMethod = tokens[index - 1]?.endsWith('.') && tokens[index + 1] === '(';
		if (!isMethod || (token !== 'step' && token !== 'tx')) return [];
		const [[first = '', ...more] = [], , options = []] = itemsOf(tokens, index + 1);
		const name = more.length === 0 ? LITERAL.exec(first)?.[2] : undefined;
		return name === undefined ? [] : { name, isCompensable: hasCompensation(options) };
	});
}

/** Looks at the outermost objects of an expression, and at those that they spread. */
function hasCompensation(options: Tokens): boolean {
	let depth = 0;
	for (const [index, token] of options.entries()) {
		if (token === '}') depth--;
		else if (token === '{' && depth++ === 0 && itemsOf(options, index).some(isCompensation))
			return true;
	}
	return false;
}

function isCompensation([first = '', ...rest]: Tokens): boolean {
	if (first === '...') return hasCompensation(rest);
	return COMPENSATION.test(first === 'async' ? (rest[0] ?? '') : first);
}

/** Splits the list that opens at `start` at its own commas. */
function itemsOf(tokens: Tokens, start: number): readonly Tokens[] {
	const items: string[][] = [[]];
	let depth = 0;
	for (const token of tokens.slice(start + 1)) {
		if (OPENS.test(token)) depth++;
		else if (CLOSES.test(token) && depth-- === 0) break;
		if (depth === 0 && token === ',') items.push([]);
		else items.at(-1)?.push(token);
	}
	return items;
}
