import { isUtf8 } from 'node:buffer';
import { malformed } from '@flotilla/http';
import { isFlotillaError } from 'flotilla';
import { parseForeignJson, roundingProblem } from 'flotilla/internal';
import type { BodySize } from './body-size.ts';

/**
 * Parses a body as JSON (RFC 8259) with the rules of I-JSON (RFC 7493). Rejects everything that two parsers
 * may interpret differently, because one of them may be the one that validated it. It skips a byte order mark.
 *
 * @param max The largest number of entries and nesting depth, which are checked first: an object with many
 *   different keys takes a hundred times longer to parse than text of that length.
 * @param replace Returns the value in place of an integer that a number would round. By default, the body is rejected.
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: not UTF-8, not JSON, a repeated key in an object, an
 *   unpaired surrogate or U+0000 in a string, too much nesting, or a key that could change a prototype.
 */
export function parseStrictJson(
	body: Uint8Array,
	max: Omit<BodySize, 'bytes'>,
	replace: (numeral: string) => unknown = rejectRounded,
): unknown {
	const keys = checkSize(body, max);
	if (!isUtf8(body)) malformed('The body is not UTF-8.');
	const bytes = Buffer.isBuffer(body)
		? body
		: Buffer.from(body.buffer, body.byteOffset, body.length);
	const text = bytes.toString(
		'utf8',
		bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? 3 : 0,
	);
	let value: unknown;
	try {
		value = parseForeignJson(text, replace);
	} catch (cause) {
		if (isFlotillaError(cause)) throw cause;
		// Report only the position: the parser's message quotes the body, which may contain secrets.
		const position = /at position (\d+)/.exec((cause as Error).message)?.[1];
		malformed(`The body is not JSON${position === undefined ? '' : ` at character ${position}`}.`);
	}
	// A repeated key leaves fewer keys in the value than in the text. Every other problem needs one of these spellings.
	if (countKeys(value) !== keys || /\\u|proto/.test(text)) inspect(text);
	return value;
}

/** @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED` */
export function rejectRounded(numeral: string): never {
	return malformed(`${roundingProblem(numeral)}.`);
}

/** For a body whose unknown fields are ignored: such an integer matters only if `rejectMarked` still finds it. */
export function markRounded(numeral: string): symbol {
	return Symbol(numeral);
}

export function rejectMarked(value: unknown): void {
	if (typeof value === 'symbol') rejectRounded(value.description ?? '');
	if (typeof value === 'object' && value !== null) Object.values(value).forEach(rejectMarked);
}

/** Checks entries and depth without parsing, and returns the number of keys. The parser rejects what is not JSON. */
function checkSize(body: Uint8Array, max: Omit<BodySize, 'bytes'>): number {
	let keys = 0;
	let depth = 0;
	let entries = 0;
	for (let index = 0; index < body.length; index++) {
		switch (body[index]) {
			case 0x22: // "
				for (index++; index < body.length && body[index] !== 0x22; index++) {
					if (body[index] === 0x5c) index++;
				}
				break;
			case 0x7b: // {
			case 0x5b: // [
				if (++depth > max.depth) {
					malformed(`The body is nested deeper than ${max.depth} levels, which is the limit here.`);
				}
				entries++;
				break;
			case 0x7d: // }
			case 0x5d: // ]
				depth--;
				break;
			case 0x3a: // :
				keys++;
				break;
			case 0x2c: // ,
				entries++;
				break;
		}
		if (entries > max.entries) {
			malformed(`The body has more than ${max.entries} fields and items, which is the limit here.`);
		}
	}
	return keys;
}

function countKeys(value: unknown): number {
	if (typeof value !== 'object' || value === null) return 0;
	const isArray = Array.isArray(value);
	const items: readonly unknown[] = isArray ? value : Object.values(value);
	let count = isArray ? 0 : items.length;
	for (const item of items) count += countKeys(item);
	return count;
}

/** Finds problems that `JSON.parse` accepts. */
function inspect(text: string): void {
	// Whether the text may have escapes of half a surrogate pair or of U+0000. Only then strings must be decoded.
	const hasBadEscapes = /\\u(?:[dD][89a-fA-F]|0000)/.test(text);
	// One entry for each open object or array: the keys of an object, `undefined` for an array.
	const open: (Set<string> | undefined)[] = [];
	const path: string[] = [];
	let expectsKey = false;
	for (let index = 0; index < text.length; index++) {
		switch (text.charCodeAt(index)) {
			case 0x22: {
				const end = endOfString(text, index);
				if (expectsKey) {
					const key = decode(text, index, end);
					checkKey(key, open.at(-1) as Set<string>, path);
					path[open.length - 1] = key;
					expectsKey = false;
				} else if (hasBadEscapes) decode(text, index, end);
				index = end;
				break;
			}
			case 0x7b: // {
			case 0x5b: // [
				expectsKey = text.charCodeAt(index) === 0x7b;
				open.push(expectsKey ? new Set() : undefined);
				path.push('');
				break;
			case 0x7d: // }
			case 0x5d: // ]
				open.pop();
				path.pop();
				expectsKey = false;
				break;
			case 0x2c: // ,
				expectsKey = open.at(-1) !== undefined;
				break;
		}
	}
}

/** The position of the closing quotation mark of the string that starts at `start`. */
function endOfString(text: string, start: number): number {
	for (let end = text.indexOf('"', start + 1); ; end = text.indexOf('"', end + 1)) {
		let backslashes = 0;
		while (text.charCodeAt(end - 1 - backslashes) === 0x5c) backslashes++;
		if (backslashes % 2 === 0) return end;
	}
}

function decode(text: string, start: number, end: number): string {
	const raw = text.slice(start + 1, end);
	if (!raw.includes('\\')) return raw;
	const decoded = JSON.parse(text.slice(start, end + 1)) as string;
	if (!decoded.isWellFormed()) malformed('The body has an unpaired surrogate in a string.');
	if (decoded.includes('\0')) malformed('The body has U+0000 in a string.');
	return decoded;
}

function checkKey(key: string, keys: Set<string>, path: readonly string[]): void {
	if (keys.has(key)) malformed(`The body has the key '${shortened(key)}' twice in one object.`);
	keys.add(key);
	const parent = path.length > 1 ? path[path.length - 2] : undefined;
	if (key === '__proto__' || (key === 'prototype' && parent === 'constructor')) {
		malformed(`The body has the key '${key}', which is not allowed.`);
	}
}

/** Truncates a key for a message. */
export function shortened(key: string): string {
	return key.length > 64 ? `${key.slice(0, 64)}…` : key;
}

export function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
	return typeof value === 'object' && value !== null && !Array.isArray(value);
}
