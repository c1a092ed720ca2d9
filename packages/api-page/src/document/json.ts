/** A value that `JSON.parse` returns. */
export type Json = null | boolean | number | string | readonly Json[] | JsonObject;
export interface JsonObject {
	readonly [member: string]: Json | undefined;
}

/**
 * Returns an object unchanged, and an empty one for any other value, because documents may be
 * invalid.
 */
export function objectOf(value: Json | undefined): JsonObject {
	return isObject(value) ? value : {};
}

export function isObject(value: Json | undefined): value is JsonObject {
	return typeof value === 'object' && value !== null && !Array.isArray(value);
}

export function listOf(value: Json | undefined): readonly Json[] {
	return Array.isArray(value) ? value : [];
}

export function textOf(value: Json | undefined): string {
	return typeof value === 'string' ? value : '';
}

/** Resolves a JSON Pointer such as `#/components/schemas/Order` (RFC 6901). */
function pointedAt(document: JsonObject, reference: string): Json | undefined {
	if (reference !== '#' && !reference.startsWith('#/')) return undefined;
	let found: Json | undefined = document;
	for (const part of reference.split('/').slice(1)) {
		const key = decode(part).replaceAll('~1', '/').replaceAll('~0', '~');
		if (Array.isArray(found)) found = found[Number(key)] as Json | undefined;
		else if (isObject(found) && Object.hasOwn(found, key)) found = found[key];
		else return undefined;
	}
	return found;
}

function decode(text: string): string {
	try {
		return decodeURIComponent(text);
	} catch {
		return text;
	}
}

/** The longest chain of references; a longer one is a cycle. */
const MOST_REFERENCES = 20;

/**
 * Follows the `$ref` of a value. Members beside the reference override those of its target, as in
 * OpenAPI 3.1.
 */
export function dereference(value: Json | undefined, document: JsonObject): JsonObject {
	let found = objectOf(value);
	for (let step = 0; typeof found.$ref === 'string'; step++) {
		if (step === MOST_REFERENCES) return {};
		const { $ref, ...beside } = found;
		found = { ...objectOf(pointedAt(document, $ref as string)), ...beside };
	}
	return found;
}

/** Parses JSON; `undefined` if the text is none. */
export function parsed(text: string): Json | undefined {
	try {
		return JSON.parse(text);
	} catch {
		return undefined;
	}
}

/** Indents JSON by so many spaces; returns other text as it is. */
export function laidOut(text: string, indent = 2): string {
	return JSON.stringify(parsed(text), null, indent) ?? text;
}
