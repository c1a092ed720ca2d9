import { issuePathLength, jsonDepth } from '../host/format-limits.ts';

/** The reason why a value is not JSON, and its place, a JSON Pointer (RFC 6901). */
export class NotJson {
	path = '';
	readonly reason: string;

	constructor(reason: string) {
		this.reason = reason;
	}

	/** The same reason, seen from the object or array that holds the value under `key`. */
	under(key: string | number): this {
		this.path = `/${pointerSegment(key)}${this.path}`;
		return this;
	}
}

/** A key as a segment of a JSON Pointer. */
export function pointerSegment(key: PropertyKey): string {
	return String(key).replaceAll('~', '~0').replaceAll('/', '~1');
}

/** The path of an issue below another one. It is bounded, because every issue below a long key would repeat that key. */
export function issuePath(parent: string, key: PropertyKey): string {
	if (parent.length >= issuePathLength) return parent;
	return `${parent}/${pointerSegment(String(key).slice(0, issuePathLength).toWellFormed())}`;
}

/**
 * Why a string cannot be stored or sent everywhere; `undefined` when it can. PostgreSQL has no U+0000,
 * and UTF-8 no half of a surrogate pair.
 */
export function textProblem(text: string): string | undefined {
	if (text.includes('\0')) return 'a string with U+0000, which PostgreSQL cannot hold';
	if (!text.isWellFormed()) return 'a string with half a surrogate pair, which UTF-8 cannot hold';
	return undefined;
}

/**
 * Whether JSON text would preserve a value exactly: plain objects and arrays without `undefined`, -0 or
 * anything else that the text changes or omits.
 */
export function isExactJson(value: unknown, depth = 0): boolean {
	return typeof value === 'object' && value !== null
		? isExactComposite(value, depth)
		: isExactScalar(value);
}

function isExactScalar(value: unknown): boolean {
	if (typeof value === 'string') return textProblem(value) === undefined;
	if (typeof value === 'number') return Number.isFinite(value) && !Object.is(value, -0);
	return typeof value === 'boolean' || value === null;
}

function isExactComposite(value: object, depth: number): boolean {
	if (depth > jsonDepth) return false;
	if (Array.isArray(value)) return isExactArray(value, depth + 1);
	if (Object.getPrototypeOf(value) !== Object.prototype) return false;
	for (const key in value) {
		if (key === '__proto__') return false;
		if (!isExactJson((value as Record<string, unknown>)[key], depth + 1)) return false;
	}
	return true;
}

function isExactArray(values: readonly unknown[], depth: number): boolean {
	for (let index = 0; index < values.length; index++) {
		if (!isExactJson(values[index], depth)) return false;
	}
	return true;
}

/**
 * Copies a value as JSON text would carry it, or returns the reason why that is impossible. Rejects
 * values that JSON would change silently, such as an instance of a class. Omits fields that are
 * `undefined`; -0 becomes 0.
 *
 * @param isBare Whether the copies of objects have no prototype.
 */
export function copyJson(value: unknown, depth = 0, isBare = false): unknown {
	switch (typeof value) {
		case 'string': {
			const problem = textProblem(value);
			return problem === undefined ? value : new NotJson(problem);
		}
		case 'boolean':
			return value;
		case 'number':
			return Number.isFinite(value) ? value + 0 : new NotJson(`${value} is not a JSON number`);
		case 'object':
			if (value === null) return value;
			if (depth > jsonDepth) return new NotJson(`nested deeper than ${jsonDepth}`);
			return Array.isArray(value)
				? copyArray(value, depth + 1, isBare)
				: copyObject(value, depth + 1, isBare);
		case 'undefined':
			return new NotJson('undefined is not JSON');
		default:
			return new NotJson(`a ${typeof value} is not JSON`);
	}
}

function copyArray(
	values: readonly unknown[],
	depth: number,
	isBare: boolean,
): unknown[] | NotJson {
	const copies: unknown[] = [];
	for (let index = 0; index < values.length; index++) {
		const copy = copyJson(values[index], depth, isBare);
		if (copy instanceof NotJson) return copy.under(index);
		copies.push(copy);
	}
	return copies;
}

function copyObject(
	source: object,
	depth: number,
	isBare: boolean,
): Record<string, unknown> | NotJson {
	const prototype: unknown = Object.getPrototypeOf(source);
	// Not compared with `Object.prototype`, because another realm has its own.
	if (prototype !== null && Object.getPrototypeOf(prototype) !== null) {
		return new NotJson('an instance of a class is not JSON');
	}
	const copies: Record<string, unknown> = isBare ? Object.create(null) : {};
	for (const key of Object.keys(source)) {
		// Assigning to `__proto__` would change the prototype of the copy.
		if (key === '__proto__') return new NotJson('this key is not allowed').under(key);
		const value = (source as Record<string, unknown>)[key];
		if (value === undefined) continue;
		const copy = copyJson(value, depth, isBare);
		if (copy instanceof NotJson) return copy.under(key);
		copies[key] = copy;
	}
	return copies;
}
