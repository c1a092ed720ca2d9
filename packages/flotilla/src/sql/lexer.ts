import type { Dialect } from '../host/database.ts';

export type TokenKind =
	/** A keyword, or a name without quotes. */
	| 'word'
	/** A name in quotes. */
	| 'quoted'
	| 'string'
	| 'number'
	| 'parameter'
	| 'operator'
	/** One of `( ) [ ] , ; . : :: := .. =>`. */
	| 'punctuation'
	| 'comment'
	/** A character that the dialect lacks, or the rest of the text after a quote or a comment that never ends. */
	| 'invalid';

export interface Token {
	readonly kind: TokenKind;
	/** A word in lower case, the content of a string or a quoted name, and otherwise the text itself. */
	readonly value: string;
	/** Its position in the text, including quotes and prefixes. */
	readonly start: number;
	readonly end: number;
	/** Whether `value` still has escapes that only the server resolves, such as `\x41`. */
	readonly hasEscapes: boolean;
}

/** Splits SQL into tokens as the engine of a dialect does, and omits only whitespace. Never throws. */
export function tokenize(text: string, dialect: Dialect): Token[] {
	const [read, space] =
		dialect === 'postgres' ? [postgresToken, POSTGRES_SPACE] : [sqliteToken, SQLITE_SPACE];
	const tokens: Token[] = [];
	for (let at = skip(space, text, 0); at < text.length;) {
		const token = read(text, at);
		tokens.push(token);
		at = skip(space, text, token.end);
	}
	return tokens;
}

/** Like `tokenize`, without the comments. */
export function codeOf(text: string, dialect: Dialect): Token[] {
	return tokenize(text, dialect).filter(({ kind }) => kind !== 'comment');
}

const WORD = /[A-Za-z_\u0080-\uffff][\w$\u0080-\uffff]*/y;
const NUMBER = /0[xob][\da-f_]+|(?:\d[\d_]*(?:\.(?!\.)[\d_]*)?|\.\d[\d_]*)(?:e[+-]?\d[\d_]*)?/iy;

const POSTGRES_SPACE = /[ \t\n\r\f\v]+/y;
const POSTGRES_LINE_COMMENT = /--[^\n\r]*/y;
const POSTGRES_PARAMETER = /\$\d+/y;
const POSTGRES_PREFIX = /[ebxn](?=')|u&(?=['"])/iy;
const POSTGRES_PUNCTUATION = /::|:=|\.\.|[()[\],;.:]/y;
const POSTGRES_OPERATOR = /(?:(?!--|\/\*)[~!@#^&|`?+\-*/%<>=])+/y;
const DOLLAR_TAG = /\$(?:[A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/y;
const COMMENT_MARK = /\/\*|\*\//g;
const QUOTE_OR_ESCAPE = /['\\]/g;
/** Two strings with a line break between them are one. */
const CONTINUATION = /[ \t\f]*(?:--[^\n\r]*)?[\n\r](?:[ \t\n\r\f\v]|--[^\n\r]*[\n\r])*(?=')/y;

function postgresToken(text: string, at: number): Token {
	if (text.startsWith('/*', at)) return nestedComment(text, at);
	const quoteAt = skip(POSTGRES_PREFIX, text, at);
	if (text[quoteAt] === "'") return postgresString(text, at, quoteAt);
	if (text[quoteAt] === '"') return enclosed('quoted', text, at, quoteAt);
	return (
		word(text, at) ??
		matching('number', NUMBER, text, at) ??
		matching('punctuation', POSTGRES_PUNCTUATION, text, at) ??
		matching('parameter', POSTGRES_PARAMETER, text, at) ??
		matching('comment', POSTGRES_LINE_COMMENT, text, at) ??
		postgresOperator(text, at) ??
		dollarString(text, at) ??
		plain('invalid', text, at, at + 1)
	);
}

function nestedComment(text: string, start: number): Token {
	COMMENT_MARK.lastIndex = start;
	let depth = 0;
	for (let mark = COMMENT_MARK.exec(text); mark !== null; mark = COMMENT_MARK.exec(text)) {
		depth += mark[0] === '/*' ? 1 : -1;
		if (depth === 0) return plain('comment', text, start, COMMENT_MARK.lastIndex);
	}
	return plain('invalid', text, start, text.length);
}

function postgresString(text: string, start: number, quoteAt: number): Token {
	const prefix = text.slice(start, quoteAt).toLowerCase();
	let value = '';
	for (let from = quoteAt; ;) {
		const close = prefix === 'e' ? closingQuoteWithEscapes(text, from) : closingQuote(text, from);
		if (close === -1) return plain('invalid', text, start, text.length);
		value += text.slice(from + 1, close).replaceAll("''", "'");
		from = skip(CONTINUATION, text, close + 1);
		if (from > close + 1) continue;
		const hasEscapes = prefix === 'u&' || (prefix === 'e' && value.includes('\\'));
		return { kind: 'string', value, start, end: from, hasEscapes };
	}
}

function closingQuoteWithEscapes(text: string, open: number): number {
	QUOTE_OR_ESCAPE.lastIndex = open + 1;
	for (let mark = QUOTE_OR_ESCAPE.exec(text); mark !== null; mark = QUOTE_OR_ESCAPE.exec(text)) {
		if (mark[0] === "'" && text[mark.index + 1] !== "'") return mark.index;
		QUOTE_OR_ESCAPE.lastIndex += 1;
	}
	return -1;
}

function dollarString(text: string, start: number): Token | undefined {
	const from = skip(DOLLAR_TAG, text, start);
	if (from === start) return undefined;
	const close = text.indexOf(text.slice(start, from), from);
	if (close === -1) return plain('invalid', text, start, text.length);
	const value = text.slice(from, close);
	return { kind: 'string', value, start, end: close + from - start, hasEscapes: false };
}

/** `a=-1` has two operators: only one with a character that standard SQL lacks may end in a sign. */
function postgresOperator(text: string, start: number): Token | undefined {
	let end = skip(POSTGRES_OPERATOR, text, start);
	if (end === start) return undefined;
	if (end > start + 1 && !/[~!@#^&|`?%]/.test(text.slice(start, end))) {
		while (end > start + 1 && '+-'.includes(text.charAt(end - 1))) end--;
	}
	return plain(text.slice(start, end) === '=>' ? 'punctuation' : 'operator', text, start, end);
}

const SQLITE_SPACE = /[ \t\n\r\f\v\ufeff]+/y;
const SQLITE_COMMENT = /--[^\n]*|\/\*[\s\S]*?(?:\*\/|$)/y;
const SQLITE_PARAMETER = /\?\d*|[:@$][\w$\u0080-\uffff]+/y;
const SQLITE_PREFIX = /x(?=')/iy;
const SQLITE_PUNCTUATION = /::|[(),;.]/y;
const SQLITE_OPERATOR = /->>?|\|\||<[=><]|>[=>]|[=!]=|[-+*/%<>=&|~]/y;

function sqliteToken(text: string, at: number): Token {
	const quoteAt = skip(SQLITE_PREFIX, text, at);
	if (text[quoteAt] === "'") return enclosed('string', text, at, quoteAt);
	if (text[at] === '"' || text[at] === '`') return enclosed('quoted', text, at, at);
	if (text[at] === '[') return bracketedName(text, at);
	return (
		word(text, at) ??
		matching('number', NUMBER, text, at) ??
		matching('punctuation', SQLITE_PUNCTUATION, text, at) ??
		matching('parameter', SQLITE_PARAMETER, text, at) ??
		matching('comment', SQLITE_COMMENT, text, at) ??
		matching('operator', SQLITE_OPERATOR, text, at) ??
		plain('invalid', text, at, at + 1)
	);
}

function bracketedName(text: string, start: number): Token {
	const close = text.indexOf(']', start);
	if (close === -1) return plain('invalid', text, start, text.length);
	const value = text.slice(start + 1, close);
	return { kind: 'quoted', value, start, end: close + 1, hasEscapes: false };
}

/** Reads up to the quote at `quoteAt` again. Inside, that quote is doubled. */
function enclosed(kind: TokenKind, text: string, start: number, quoteAt: number): Token {
	const close = closingQuote(text, quoteAt);
	if (close === -1) return plain('invalid', text, start, text.length);
	const quote = text.charAt(quoteAt);
	const value = text.slice(quoteAt + 1, close).replaceAll(quote + quote, quote);
	return {
		kind,
		value,
		start,
		end: close + 1,
		hasEscapes: text[quoteAt - 1] === '&' && quoteAt > start,
	};
}

function closingQuote(text: string, open: number): number {
	const quote = text.charAt(open);
	let close = text.indexOf(quote, open + 1);
	while (close !== -1 && text[close + 1] === quote) close = text.indexOf(quote, close + 2);
	return close;
}

/** Both engines fold only the letters of ASCII. */
function word(text: string, start: number): Token | undefined {
	const end = skip(WORD, text, start);
	if (end === start) return undefined;
	const written = text.slice(start, end);
	const value = /[\u0080-\uffff]/.test(written)
		? written.replaceAll(/[A-Z]+/g, (letters) => letters.toLowerCase())
		: written.toLowerCase();
	return { kind: 'word', value, start, end, hasEscapes: false };
}

function matching(kind: TokenKind, pattern: RegExp, text: string, at: number): Token | undefined {
	const end = skip(pattern, text, at);
	return end === at ? undefined : plain(kind, text, at, end);
}

function plain(kind: TokenKind, text: string, start: number, end: number): Token {
	return { kind, value: text.slice(start, end), start, end, hasEscapes: false };
}

/** Returns the end of a match at a position, or that position. */
function skip(pattern: RegExp, text: string, at: number): number {
	pattern.lastIndex = at;
	return pattern.test(text) ? pattern.lastIndex : at;
}
