import { type Cursor, notUnderstood, type QualifiedName } from './cursor.ts';
import type { References } from './description.ts';
import type { Token } from './lexer.ts';
import { isSyntax } from './tokens.ts';
import { readElementType, readIntervalFields, readType } from './type-names.ts';

/** Where the value of an expression comes from. The server rounds a `numeric` quotient to an arbitrary number of digits. */
export type Origin = 'constant' | 'quotient' | 'other';

const AVERAGES: ReadonlySet<string> = new Set([
	'avg',
	'stddev',
	'stddev_pop',
	'stddev_samp',
	'variance',
	'var_pop',
	'var_samp',
]);

/** Their result is as inexact as their first argument. */
const KEEPS_QUOTIENT: ReadonlySet<string> = new Set(
	`abs ceil ceiling exp first_value floor lag last_value lead ln log log10 max min mod nth_value pow power round sqrt sum
	trim_scale trunc`.split(/\s+/),
);

/** Functions without parentheses. */
const VALUE_FUNCTIONS: ReadonlySet<string> = new Set(
	`current_catalog current_date current_role current_schema current_time current_timestamp current_user localtime
	localtimestamp session_user system_user user`.split(/\s+/),
);

/** The words that may stand between the arguments of some functions of the SQL standard. */
const SEPARATORS: ReadonlyMap<string, readonly string[]> = new Map([
	['substring', ['from', 'for']],
	['overlay', ['placing', 'from', 'for']],
	['position', ['in']],
	['trim', ['from']],
]);

/** They look like calls, but take types or keywords. */
const UNREAD_SYNTAX =
	/^(?:xml\w+|treat|normalize|json|json_(?:array|object|arrayagg|objectagg|exists|query|value|table|serialize|scalar))$/;

/** The operators behind keywords, which a schema may define for its own types. */
const PATTERN_OPERATORS: Readonly<Record<string, readonly [string, string]>> = {
	like: ['~~', '!~~'],
	ilike: ['~~*', '!~~*'],
	similar: ['~', '!~'],
};

const QUERY_VERBS = ['select', 'with', 'values', 'table'];

/** Reads expressions, and notes what they name. It ignores precedence, which changes none of that. */
export class ExpressionReader {
	readonly #cursor: Cursor;
	readonly #found: References;
	readonly #readQuery: () => Origin;

	/** @param readQuery Reads a subquery without its parentheses, and returns the origin of its first column. */
	constructor(cursor: Cursor, found: References, readQuery: () => Origin) {
		this.#cursor = cursor;
		this.#found = found;
		this.#readQuery = readQuery;
	}

	/** @param stop A keyword that ends the expression instead of continuing it. */
	read(stop?: string): Origin {
		const cursor = this.#cursor;
		let origin = this.#operand();
		while (stop === undefined || !cursor.sees(stop)) {
			const operator = this.#operator();
			if (operator !== undefined) origin = computed(operator, origin, this.#operand());
			else if (this.#predicate()) origin = 'other';
			else break;
		}
		return origin;
	}

	list(): Origin[] {
		return this.#cursor.list(() => this.read());
	}

	/** Reads what follows `order by`. */
	ordering(): void {
		const cursor = this.#cursor;
		cursor.list(() => {
			this.read();
			if (cursor.take('using') && this.#operator() === undefined) throw notUnderstood;
			cursor.takeAny('asc', 'desc');
			if (cursor.take('nulls')) cursor.expectAny('first', 'last');
		});
	}

	/** Reads the definition of a window, with its parentheses. */
	window(): void {
		const cursor = this.#cursor;
		cursor.enclosed(() => {
			if (cursor.seesName() && !cursor.seesAny('partition', 'range', 'rows', 'groups'))
				cursor.name();
			if (cursor.take('partition', 'by')) this.list();
			if (cursor.take('order', 'by')) this.ordering();
			if (cursor.takeAny('range', 'rows', 'groups') === undefined) return;
			if (cursor.take('between')) {
				this.#frameBound();
				cursor.expect('and');
			}
			this.#frameBound();
			if (!cursor.take('exclude') || cursor.take('current', 'row') || cursor.take('no', 'others'))
				return;
			cursor.expectAny('group', 'ties');
		});
	}

	type(): void {
		this.#found.types.push(readType(this.#cursor));
	}

	/** Reads a name, a call, or another expression that needs no operator. */
	primary(): Origin {
		return this.#cursor.nested(() => this.#primary());
	}

	/** Reads subscripts and fields. */
	indirection(): void {
		const cursor = this.#cursor;
		for (;;) {
			if (cursor.take('[')) {
				if (!cursor.sees(':')) cursor.nested(() => this.read());
				if (cursor.take(':') && !cursor.sees(']')) cursor.nested(() => this.read());
				cursor.expect(']');
			} else if (!cursor.take('.')) return;
			else if (!cursor.take('*')) cursor.label();
		}
	}

	#frameBound(): void {
		const cursor = this.#cursor;
		if (cursor.take('current', 'row')) return;
		if (!cursor.take('unbounded')) this.read();
		cursor.expectAny('preceding', 'following');
	}

	#operand(): Origin {
		const cursor = this.#cursor;
		let isNegated = false;
		for (;;) {
			if (cursor.take('not')) isNegated = true;
			else if (cursor.sees('*') || this.#operator() === undefined) break;
		}
		const origin = this.primary();
		for (;;) {
			this.indirection();
			if (cursor.take('::')) this.type();
			else if (cursor.take('collate')) cursor.qualifiedName();
			else return isNegated ? 'other' : origin;
		}
	}

	#operator(): string | undefined {
		const cursor = this.#cursor;
		if (cursor.peek()?.kind === 'operator') return this.#noteOperator(cursor.next().value);
		if (!cursor.take('operator', '(')) return undefined;
		const schema = cursor.name();
		cursor.expect('.');
		const name = this.#noteOperator(cursor.next().value, schema);
		cursor.expect(')');
		return name;
	}

	#noteOperator(written: string, schema?: string): string {
		const name = written === '!=' ? '<>' : written;
		this.#found.operators.push({ schema, name });
		return name;
	}

	/** Reads an operator that consists of keywords, with its right side. */
	#predicate(): boolean {
		const cursor = this.#cursor;
		if (cursor.peek()?.kind !== 'word') return false;
		if (cursor.takeAny('isnull', 'notnull') !== undefined || cursor.take('at', 'local'))
			return true;
		if (cursor.take('is')) return this.#test();
		const isNegated = cursor.take('not');
		const pattern = cursor.takeAny('like', 'ilike') ?? (cursor.take('similar', 'to') && 'similar');
		if (pattern) this.#noteOperator(PATTERN_OPERATORS[pattern]?.[Number(isNegated)] as string);
		else if (cursor.take('in')) this.#noteOperator(isNegated ? '<>' : '=');
		else if (cursor.take('between')) {
			cursor.takeAny('symmetric', 'asymmetric');
			for (const operator of isNegated ? ['<', '>'] : ['>=', '<=']) this.#noteOperator(operator);
		} else if (isNegated) throw notUnderstood;
		else if (!cursor.takeAny('and', 'or', 'overlaps') && !cursor.take('at', 'time', 'zone')) {
			if (!cursor.sees('escape') || !isValue(cursor.peek(1))) return false;
			cursor.next();
		}
		this.#operand();
		return true;
	}

	/** Reads what follows `is`. */
	#test(): true {
		const cursor = this.#cursor;
		cursor.take('not');
		if (cursor.take('distinct', 'from')) {
			this.#noteOperator('=');
			this.#operand();
		} else cursor.expectAny('null', 'true', 'false', 'unknown');
		return true;
	}

	#primary(): Origin {
		const cursor = this.#cursor;
		const token = cursor.peek();
		if (token?.kind === 'string') return this.#string();
		if (token?.kind === 'number' || cursor.seesAny('null', 'true', 'false')) {
			cursor.next();
			return 'constant';
		}
		if (token?.kind === 'parameter') {
			cursor.next();
			return 'constant';
		}
		if (cursor.sees('(')) return this.#parenthesized();
		return (token?.kind === 'word' ? this.#keywordForm(token.value) : undefined) ?? this.#named();
	}

	#string(): Origin {
		const { kind, value, hasEscapes } = this.#cursor.next();
		// Other escapes cannot spell a word.
		if (kind !== 'string' || (hasEscapes && /\\[^btnrf'\\]/.test(value))) throw notUnderstood;
		this.#found.strings.push(hasEscapes ? value.replaceAll(/\\./g, ' ') : value);
		return 'constant';
	}

	#parenthesized(): Origin {
		const cursor = this.#cursor;
		return cursor.enclosed(() => {
			if (this.#seesQuery()) return this.#readQuery();
			const origins = this.list();
			return origins.length === 1 ? (origins[0] as Origin) : 'other';
		});
	}

	/** `((select 1) union select 2)` is a query, and `((select 1) + 2)` is not. */
	#seesQuery(): boolean {
		const cursor = this.#cursor;
		if (!cursor.sees('(')) return beginsQuery(cursor.peek(), cursor.peek(1));
		let offset = 1;
		while (isSyntax(cursor.peek(offset), '(')) offset++;
		if (!beginsQuery(cursor.peek(offset), cursor.peek(offset + 1))) return false;
		const after = cursor.peek(lengthOfParentheses(cursor));
		return ['union', 'intersect', 'except', 'order', 'limit'].some((word) => isSyntax(after, word));
	}

	/** Reads an expression that begins with a keyword; `undefined` if the word is a name. */
	#keywordForm(word: string): Origin | undefined {
		const cursor = this.#cursor;
		if (cursor.take('case')) return this.#case();
		if (cursor.take('array'))
			return cursor.sees('(') ? other(this.#parenthesized()) : this.#array();
		if (VALUE_FUNCTIONS.has(word)) {
			cursor.next();
			this.#found.functions.push({ schema: undefined, name: word, constants: [] });
			if (cursor.sees('(')) cursor.enclosed(() => cursor.sees(')') || this.read());
			return 'other';
		}
		if (!isSyntax(cursor.peek(1), '(')) return undefined;
		if (UNREAD_SYNTAX.test(word)) throw notUnderstood;
		if (cursor.takeAny('exists', 'any', 'some', 'all', 'grouping'))
			return other(this.#parenthesized());
		if (cursor.take('row')) return other(cursor.enclosed(() => cursor.sees(')') || this.list()));
		if (cursor.take('cast')) return cursor.enclosed(() => this.#cast());
		if (cursor.takeAny('coalesce', 'greatest', 'least'))
			return chosen(cursor.enclosed(() => this.list()));
		if (!cursor.take('nullif')) return undefined;
		this.#noteOperator('=');
		return cursor.enclosed(() => this.list())[0];
	}

	#cast(): Origin {
		const origin = this.read();
		this.#cursor.expect('as');
		this.type();
		return origin;
	}

	#case(): Origin {
		const cursor = this.#cursor;
		if (!cursor.sees('when')) {
			this.read();
			this.#noteOperator('=');
		}
		const results: Origin[] = [];
		while (cursor.take('when')) {
			this.read();
			cursor.expect('then');
			results.push(this.read());
		}
		if (cursor.take('else')) results.push(this.read());
		cursor.expect('end');
		return chosen(results);
	}

	#array(): Origin {
		const cursor = this.#cursor;
		cursor.expect('[');
		const element = () => (cursor.sees('[') ? cursor.nested(() => this.#array()) : this.read());
		const origins = cursor.sees(']') ? [] : cursor.list(element);
		cursor.expect(']');
		return chosen(origins);
	}

	#named(): Origin {
		const cursor = this.#cursor;
		if (this.#typedString()) return 'constant';
		const parts = [cursor.seesAny('left', 'right') ? cursor.label() : cursor.name()];
		while (cursor.take('.')) {
			if (cursor.take('*')) return 'other';
			parts.push(cursor.label());
		}
		const name = parts.at(-1) as string;
		if (!cursor.sees('(')) {
			this.#found.columns.push(name);
			return 'other';
		}
		if (parts.length > 2) throw notUnderstood;
		return this.#call({ schema: parts.at(-2), name });
	}

	/** Reads a constant such as `interval '1' day`, if one comes next. */
	#typedString(): boolean {
		const cursor = this.#cursor;
		const isLong =
			cursor.sees('double', 'precision') ||
			(cursor.seesAny('timestamp', 'time') && isSyntax(cursor.peek(2), 'time'));
		if (!isLong && cursor.peek(1)?.kind !== 'string') return false;
		const type = readElementType(cursor);
		this.#found.types.push(type);
		this.#string();
		if (type.name === 'interval') readIntervalFields(cursor);
		return true;
	}

	#call(called: QualifiedName): Origin {
		const cursor = this.#cursor;
		const isSyntaxForm = called.schema === undefined && cursor.peek(-1)?.kind === 'word';
		const constants: (string | undefined)[] = [];
		const name = isSyntaxForm && called.name === 'trim' ? this.#trimFunction() : called.name;
		this.#found.functions.push({ schema: called.schema, name, constants });
		const [first] = cursor.enclosed(() =>
			this.#arguments(isSyntaxForm ? called.name : '', constants),
		);
		// `varchar(3) 'a'` is a constant of a type, and no call.
		if (cursor.peek()?.kind === 'string') throw notUnderstood;
		if (cursor.take('within', 'group')) cursor.enclosed(() => this.#orderBy());
		if (cursor.take('filter', '(', 'where')) {
			this.read();
			cursor.expect(')');
		}
		if (cursor.take('over')) {
			if (cursor.sees('(')) this.window();
			else cursor.name();
		}
		if (called.schema !== undefined && called.schema !== 'pg_catalog') return 'other';
		if (AVERAGES.has(name)) return 'quotient';
		return KEEPS_QUOTIENT.has(name) && first === 'quotient' ? 'quotient' : 'other';
	}

	#trimFunction(): string {
		const side = this.#cursor.peek(1);
		if (isSyntax(side, 'leading')) return 'ltrim';
		return isSyntax(side, 'trailing') ? 'rtrim' : 'btrim';
	}

	#orderBy(): void {
		this.#cursor.expect('order', 'by');
		this.ordering();
	}

	/** @param form The name of the function if it may have a syntax of its own. */
	#arguments(form: string, constants: (string | undefined)[]): Origin[] {
		const cursor = this.#cursor;
		if (cursor.sees(')') || cursor.take('*')) return [];
		if (form === 'extract') {
			cursor.next();
			cursor.expect('from');
		} else if (form === 'trim') {
			cursor.takeAny('both', 'leading', 'trailing');
			cursor.take('from');
		} else if (!cursor.sees('all', '(')) cursor.takeAny('distinct', 'all');
		const origins: Origin[] = [];
		do {
			cursor.take('variadic');
			const isNamed = isSyntax(cursor.peek(1), '=>') || isSyntax(cursor.peek(1), ':=');
			if (isNamed) cursor.at += 2;
			const from = cursor.at;
			origins.push(this.read(form === 'position' ? 'in' : undefined));
			const isConstant = !isNamed && origins.at(-1) === 'constant' && cursor.at === from + 1;
			const token = cursor.tokens[from] as Token;
			constants.push(isConstant && token.kind !== 'parameter' ? token.value : undefined);
		} while (cursor.takeAny(',', ...(SEPARATORS.get(form) ?? [])));
		if (cursor.sees('order')) this.#orderBy();
		return origins;
	}
}

/** `values` may also name a column. */
export function beginsQuery(token: Token | undefined, next: Token | undefined): boolean {
	if (isSyntax(token, 'values')) return isSyntax(next, '(');
	return QUERY_VERBS.some((verb) => isSyntax(token, verb));
}

/** The number of tokens from the next opening parenthesis to its closing one. */
export function lengthOfParentheses(cursor: Cursor): number {
	let [offset, depth] = [0, 0];
	do {
		const token = cursor.peek(offset++);
		if (token === undefined) throw notUnderstood;
		depth += Number(isSyntax(token, '(')) - Number(isSyntax(token, ')'));
	} while (depth > 0);
	return offset;
}

function isValue(token: Token | undefined): boolean {
	return token?.kind === 'string' || token?.kind === 'parameter';
}

function other(_read: unknown): Origin {
	return 'other';
}

function computed(operator: string, left: Origin, right: Origin): Origin {
	if (operator === '/') return 'quotient';
	if (!['+', '-', '*', '%', '^'].includes(operator)) return 'other';
	if (left === 'quotient' || right === 'quotient') return 'quotient';
	return left === 'constant' && right === 'constant' ? 'constant' : 'other';
}

/** The origin of a value that is one of several. It may be an exact one that must not be rounded. */
function chosen(origins: readonly Origin[]): Origin {
	if (origins.includes('other')) return 'other';
	return origins.includes('quotient') ? 'quotient' : 'constant';
}
