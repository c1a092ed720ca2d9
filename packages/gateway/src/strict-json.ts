import { isUtf8 } from 'node:buffer';
import { malformed, tooLarge } from '@flotilla/http';
import { isFlotillaError } from 'flotilla';
import { isRoundedInteger, parseForeignJson, roundingProblem } from 'flotilla/internal';
import type { BodyBounds } from './body-size.ts';

/**
 * Parses a body as JSON (RFC 8259) with the rules of I-JSON (RFC 7493). Rejects everything that two parsers
 * may interpret differently, because one of them may be the one that validated it. It skips a byte order mark.
 *
 * @param max The largest number of entries and nesting depth, which are checked first: an object with many
 *   different keys takes a hundred times longer to parse than text of that length.
 * @param replace Returns the value in place of an integer that a number would round. By default, the body is rejected.
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`: not UTF-8, not JSON, a repeated key in an object, an
 *   unpaired surrogate or U+0000 in a string, too much nesting, or a key that could change a prototype.
 *   `FLOTILLA_BODY_TOO_LARGE`: too many entries.
 */
export function parseStrictJson(
	body: Uint8Array,
	max: Omit<BodyBounds, 'bytes'>,
	replace: (numeral: string) => unknown = rejectRounded,
): unknown {
	const { keys, hasRounded, hasBadEscapes } = scan(body, max);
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
		value = hasRounded ? parseForeignJson(text, replace) : JSON.parse(text);
	} catch (cause) {
		if (isFlotillaError(cause)) throw cause;
		// Report only the position: the parser's message quotes the body, which may contain secrets.
		const position = /at position (\d+)/.exec((cause as Error).message)?.[1];
		malformed(`The body is not JSON${position === undefined ? '' : ` at character ${position}`}.`);
	}
	// A repeated key leaves fewer keys in the value than in the text.
	if (hasBadEscapes || countKeys(value) !== keys) inspect(text, hasBadEscapes);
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

/** The facts that one pass over a body finds. */
interface Scan {
	readonly keys: number;
	/** Whether it has an integer that a number would round. */
	readonly hasRounded: boolean;
	/** Whether it may have an escape of half a surrogate pair or of U+0000. */
	readonly hasBadEscapes: boolean;
}

/** Checks entries and depth without parsing. The parser rejects what is not JSON. */
function scan(body: Uint8Array, max: Omit<BodyBounds, 'bytes'>): Scan {
	const { length } = body;
	const [depthMax, entriesMax] = [max.depth.max, max.entries.max];
	let keys = 0;
	let depth = 0;
	let entries = 0;
	let hasRounded = false;
	let hasBadEscapes = false;
	for (let index = 0; index < length; index++) {
		const byte = body[index] as number;
		if (byte === 0x22) {
			// "
			for (index++; index < length; index++) {
				const inner = body[index];
				if (inner === 0x22) break;
				if (inner === 0x5c && body[++index] === 0x75)
					hasBadEscapes ||= isBadEscape(body, index + 1);
			}
		} else if (byte === 0x3a)
			keys++; // :
		else if (isDigit(byte)) {
			const start = index;
			let hasExponent = false;
			for (; index + 1 < length; index++) {
				const next = body[index + 1] as number;
				if ((next | 0x20) === 0x65)
					hasExponent = true; // e E
				else if (!isDigit(next) && next !== 0x2e && next !== 0x2b && next !== 0x2d) break; // . + -
			}
			// A number holds every numeral of at most 15 digits without an exponent.
			if (hasExponent || index - start >= 15)
				hasRounded ||= isRoundedInteger(textAt(body, start, index + 1));
		} else if (byte === 0x7d || byte === 0x5d)
			depth--; // } ]
		else if (byte === 0x2c || byte === 0x7b || byte === 0x5b) {
			// , { [
			if (byte !== 0x2c && ++depth > depthMax) {
				malformed(`The body is nested deeper than ${depthMax} levels (${max.depth.setBy}).`);
			}
			if (++entries > entriesMax) throw tooLarge(max.entries, 'fields and items');
		}
	}
	return { keys, hasRounded, hasBadEscapes };
}

function isDigit(byte: number): boolean {
	return byte >= 0x30 && byte <= 0x39;
}

/** Whether the four digits of an escape are D800 or more in the block of surrogates, or 0000. */
function isBadEscape(body: Uint8Array, at: number): boolean {
	if (((body[at] ?? 0) | 0x20) === 0x64) return (body[at + 1] ?? 0) >= 0x38;
	return (
		body[at] === 0x30 && body[at + 1] === 0x30 && body[at + 2] === 0x30 && body[at + 3] === 0x30
	);
}

function textAt(body: Uint8Array, start: number, end: number): string {
	return Buffer.from(body.buffer, body.byteOffset + start, end - start).toString('latin1');
}

/** Returns NaN if a key may be one that could change a prototype. */
function countKeys(value: unknown): number {
	if (typeof value !== 'object' || value === null) return 0;
	let count = 0;
	if (Array.isArray(value)) {
		for (const item of value) count += countKeys(item);
		return count;
	}
	for (const key in value) {
		if (key === '__proto__' || key === 'prototype') return Number.NaN;
		const field = (value as Record<string, unknown>)[key];
		count += typeof field === 'object' ? 1 + countKeys(field) : 1;
	}
	return count;
}

/**
 * Finds problems that `JSON.parse` accepts.
 *
 * @param hasBadEscapes Only then strings must be decoded.
 */
function inspect(text: string, hasBadEscapes: boolean): void {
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
