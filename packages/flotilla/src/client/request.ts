import type { HttpOperation, Operation } from '../contract/compile-operations.ts';
import type { JsonSchema } from '../contract/schema.ts';
import { allowedTypes, itemSchemas, knownFields } from '../contract/unknown-fields.ts';
import { failure } from './failure.ts';

/** A request to the gateway. */
export interface HttpRequest {
	readonly method: string;
	/** Path and query: `/v1/orders/7?full=true`. */
	readonly target: string;
	/** A JSON body; absent when there is no data. */
	readonly body?: string;
	/** The version that the change is based on, as an entity tag. */
	readonly ifMatch?: string;
}

/**
 * Creates the request of a call: path fields, then a query (GET) or a JSON body (other methods).
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: a field of the path is missing or empty, or a URL
 *   cannot represent a value, so the service would get another one.
 */
export function httpRequestOf(
	operation: Operation,
	{ method, path, pathFields, matchField }: HttpOperation,
	input: unknown,
): HttpRequest {
	const fields = new Map(Object.entries((input ?? {}) as Record<string, unknown>));
	const filled = path.replaceAll(/\{([^}]+)\}/g, (_, name: string) =>
		pathPart(operation, name, fields.get(name)),
	);
	for (const name of pathFields) fields.delete(name);
	if (method === 'GET') return { method, target: filled + queryOf(operation, fields) };
	const version = matchField && fields.get(matchField);
	if (matchField !== undefined) fields.delete(matchField);
	return {
		method,
		target: filled,
		...(version !== undefined && { ifMatch: `"${version}"` }),
		...(fields.size > 0 && { body: JSON.stringify(Object.fromEntries(fields)) }),
	};
}

function pathPart(operation: Operation, name: string, value: unknown): string {
	const text = value === undefined ? '' : textOf(operation, name, value, false);
	// Browsers resolve dots in URLs, which would address another operation.
	if (text === '' || text === '.' || text === '..') {
		reject(operation, name, `'${text}' cannot be part of a path`);
	}
	return encodeURIComponent(text);
}

/** Encodes a query. A list repeats its key for each value. */
function queryOf(operation: Operation, fields: ReadonlyMap<string, unknown>): string {
	const query = new URLSearchParams();
	for (const [name, value] of fields) {
		if (value === undefined) continue;
		const isList = Array.isArray(value);
		if (isList && value.length === 0) {
			reject(operation, name, 'a query string cannot contain an empty list; omit the field');
		}
		for (const one of isList ? value : [value]) {
			query.append(name, textOf(operation, name, one, isList));
		}
	}
	const text = query.toString();
	return text === '' ? '' : `?${text}`;
}

/** Converts a value to text. Rejects values that the service would read as another type. */
function textOf(operation: Operation, name: string, value: unknown, isItem: boolean): string {
	if (typeof value === 'string') return value;
	if (typeof value === 'object' && value !== null) {
		reject(operation, name, 'a URL cannot contain an object or a nested list');
	}
	const json = operation.input?.json as JsonSchema;
	const schemas = knownFields(json).get(name)?.schemas ?? [];
	const types = allowedTypes(isItem ? itemSchemas(schemas, json) : schemas, json);
	if (types?.has('string') !== false) {
		reject(operation, name, `${value} would arrive as a string; pass a string instead`);
	}
	return String(value);
}

function reject(operation: Operation, name: string, message: string): never {
	const path = `/${name}`;
	const text = `The input of ${operation.address} is invalid: ${path}: ${message}. Fix the fields listed in the message.`;
	const details = { issues: [{ path, message }] };
	throw failure('FLOTILLA_INPUT_INVALID', 'none', operation, text, { details });
}
