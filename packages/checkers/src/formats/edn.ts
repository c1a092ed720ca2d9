import { HistoryError } from '../history/history-error.ts';
import { limits } from '../limits.ts';
import type { JsonValue } from './json-items.ts';
import { show } from './json-shape.ts';

/** A value of Extensible Data Notation (github.com/edn-format/edn), with its line. */
export interface EdnForm {
	/**
	 * The value as JSON. Lists, vectors and sets become arrays; maps become objects, whose keys lose
	 * their colon; other keywords become strings such as ":read". Tags are dropped.
	 */
	readonly value: JsonValue;
	/** The first line of the value, from 1. */
	readonly line: number;
	/** The items of a list, vector or set. */
	readonly items: readonly EdnForm[];
}

interface Collection {
	readonly opening: string;
	readonly line: number;
	readonly items: EdnForm[];
	/** How many of the next values `#_` discards. */
	discards: number;
}

const CLOSING: Readonly<Record<string, string>> = { '(': ')', '[': ']', '{': '}', '#{': '}' };

/** Whitespace and comments, then a string, a character, a bracket, `#_`, a name or a number. */
const TOKEN =
	/((?:[\s,]|;[^\n]*)*)("[^"\\]*(?:\\.[^"\\]*)*"|\\\S[^\s,()[\]{}";]*|#[{_]|[()[\]{}"]|[^\s,()[\]{}";]+|$)/sy;
const NUMBER = /^[+-]?\d+(?:\.\d*)?(?:[eE][+-]?\d+)?[NM]?$/;

/**
 * Parses all values in a string.
 *
 * @throws {HistoryError} with the line, if the text is not EDN
 */
export function readEdn(text: string, firstLine = 1): readonly EdnForm[] {
	const outermost: Collection = { opening: '', line: firstLine, items: [], discards: 0 };
	const open = [outermost];
	let line = firstLine;
	for (TOKEN.lastIndex = 0; ;) {
		const [, space = '', token = ''] = TOKEN.exec(text) ?? [];
		line += newlinesIn(space);
		const inner = open.at(-1) ?? outermost;
		if (token === '') break;
		if (Object.hasOwn(CLOSING, token)) {
			if (open.length > limits.ednDepth) {
				throw new HistoryError(`collections are nested deeper than ${limits.ednDepth}`, line);
			}
			open.push({ opening: token, line, items: [], discards: 0 });
		} else if (/^[)\]}]$/.test(token)) {
			if (token !== CLOSING[inner.opening]) throw new HistoryError(`${token} closes nothing`, line);
			open.pop();
			add(open.at(-1) ?? outermost, closed(inner));
		} else if (token === '#_') inner.discards++;
		else if (!token.startsWith('#')) add(inner, { value: atomOf(token, line), line, items: [] });
		line += newlinesIn(token);
	}
	const [, unclosed] = open;
	if (unclosed) throw new HistoryError(`${unclosed.opening} is never closed`, unclosed.line);
	return outermost.items;
}

function newlinesIn(text: string): number {
	let count = 0;
	for (let at = text.indexOf('\n'); at !== -1; at = text.indexOf('\n', at + 1)) count++;
	return count;
}

function add(collection: Collection, form: EdnForm): void {
	if (collection.discards > 0) collection.discards--;
	else collection.items.push(form);
}

function closed({ opening, line, items }: Collection): EdnForm {
	const values = items.map(({ value }) => value);
	if (opening !== '{') return { value: values, line, items };
	if (values.length % 2 === 1) throw new HistoryError('a map has a key without a value', line);
	const entries = values.flatMap((key, index) =>
		index % 2 === 0 ? [[nameOf(key), values[index + 1] ?? null] as const] : [],
	);
	return { value: Object.fromEntries(entries), line, items: [] };
}

/** Returns a keyword without its colon, or another value as JSON. */
export function nameOf(value: JsonValue): string {
	return typeof value === 'string' ? value.replace(/^:/, '') : JSON.stringify(value);
}

function atomOf(token: string, line: number): JsonValue {
	if (token.startsWith('"')) return textOf(token, line);
	if (token === 'nil') return null;
	if (token === 'true' || token === 'false') return token === 'true';
	if (NUMBER.test(token)) return Number(token.replace(/[NM]$/, ''));
	if (/^[+-]?\d/.test(token)) throw new HistoryError(`${show(token)} is not a number`, line);
	return token;
}

/** Parses a string. It has the escapes of JSON, but may contain line breaks. */
function textOf(token: string, line: number): string {
	if (token === '"') throw new HistoryError('a string is never closed', line);
	const json = token.replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('\t', '\\t');
	try {
		return JSON.parse(json) as string;
	} catch {
		throw new HistoryError('a string contains a character or an escape that is not allowed', line);
	}
}
