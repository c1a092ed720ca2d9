import { HistoryError } from '../history/history-error.ts';

export type JsonValue =
	null | boolean | number | string | readonly JsonValue[] | { readonly [name: string]: JsonValue };

export type JsonObject = Readonly<Record<string, unknown>>;

/** An object of a history in JSON, with its position for error messages. */
export interface JsonItem {
	readonly value: JsonObject;
	/** The line in the text, from 1; undefined if the text is one JSON document. */
	readonly line: number | undefined;
	/** The position in the list, from 1. */
	readonly position: number;
}

/**
 * Splits a history in JSON into objects. Accepts one object per line, a list of objects, or an
 * object whose `operations` are that list and whose other fields are the header.
 *
 * @throws {HistoryError} if the text is not JSON, or contains anything but objects
 */
export function readJsonItems(text: string): JsonItem[] {
	const content = text.replace(/^\ufeff/, '');
	if (content.trim() === '') throw new HistoryError('the text is empty');
	const document = documentOf(content);
	if (document === undefined) return readLines(content);
	return document.items.map((value, index) => {
		const position = index + document.firstPosition;
		if (isObject(value)) return { value, line: undefined, position };
		throw new HistoryError(`item ${position} of the list is not a JSON object`);
	});
}

/** Makes an error about an object, with its line or position. */
export function itemError(problem: string, { line, position }: JsonItem): HistoryError {
	return line === undefined
		? new HistoryError(`item ${position}: ${problem}`)
		: new HistoryError(problem, line);
}

export const isObject = (value: unknown): value is JsonObject =>
	typeof value === 'object' && value !== null && !Array.isArray(value);

interface Document {
	readonly items: readonly unknown[];
	/** The position of the first item; 0 for a header that is not in the list. */
	readonly firstPosition: number;
}

/** Parses a string that is one JSON document; `undefined` for lines. */
function documentOf(content: string): Document | undefined {
	const start = content.trimStart();
	if (start.startsWith('[')) {
		return { items: parseWhole(content) as readonly unknown[], firstPosition: 1 };
	}
	const [first = ''] = start.split('\n', 1);
	let value = parsed(first);
	// The text is an object over several lines, or its first line is invalid.
	if (value === undefined) value = parsed(content);
	if (!isObject(value) || !Array.isArray(value.operations)) return undefined;
	const { operations, ...header } = value;
	if (Object.keys(header).length === 0) return { items: operations, firstPosition: 1 };
	return { items: [header, ...operations], firstPosition: 0 };
}

function parsed(text: string): unknown {
	try {
		return JSON.parse(text);
	} catch {
		return undefined;
	}
}

const REASON_LENGTH = 120;

function parseWhole(content: string): unknown {
	try {
		return JSON.parse(content);
	} catch (error) {
		const reason = (error as Error).message.replace(/\s+/g, ' ').slice(0, REASON_LENGTH);
		throw new HistoryError(`the list is not JSON: ${reason}`);
	}
}

function readLines(content: string): JsonItem[] {
	const items: JsonItem[] = [];
	for (const [index, line] of content.split(/\r?\n/).entries()) {
		if (line.trim() === '') continue;
		const value = parsed(line);
		if (value === undefined) throw new HistoryError('this line is not JSON', index + 1);
		if (!isObject(value)) throw new HistoryError('this line is not a JSON object', index + 1);
		items.push({ value, line: index + 1, position: items.length + 1 });
	}
	return items;
}
