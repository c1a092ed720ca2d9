import type { HttpOperation, Operation } from '../contract/compile-operations.ts';
import { placeOf } from '../contract/http-places.ts';
import type { JsonSchema } from '../contract/schema.ts';
import { allowedTypes, itemSchemas, knownFields } from '../contract/unknown-fields.ts';
import { failure } from './failure.ts';
import { shadowOf } from './shadowed-routes.ts';

/** A request to the gateway. */
export interface HttpRequest {
	readonly method: string;
	/** Path and query: `/v1/orders/7?full=true`. */
	readonly target: string;
	/** A JSON body, or a form with files; absent when there is no data. */
	readonly body?: string | FormData;
	/** The headers that carry fields, or the version of the contract; absent when there are none. */
	readonly headers?: readonly (readonly [name: string, value: string])[];
}

/**
 * Creates the request of a call, with each field of the input in its place.
 *
 * @param operations Those of its contract.
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: a field of the path is missing, empty or leads to another
 *   operation, or a URL or header cannot represent a value, so the service would get another one.
 */
export function httpRequestOf(
	operation: Operation,
	http: HttpOperation,
	input: unknown,
	operations: Iterable<Operation>,
): HttpRequest {
	const fields = new Map(Object.entries((input ?? {}) as Record<string, unknown>));
	const path = http.path.replaceAll(/\{([^}]+)\}/g, (_, name: string) =>
		pathPart(operation, name, fields.get(name)),
	);
	const shadow = shadowOf(http, path, operations);
	if (shadow) reject(operation, shadow.field, `${path} is the route of ${shadow.address}`);
	const query = new URLSearchParams();
	const headers = http.versionHeader ? [http.versionHeader] : [];
	let body: unknown;
	for (const [field, value] of fields) {
		const place = placeOf(http, field);
		if (value === undefined || place === 'path') continue;
		if (place === 'query') {
			const name = http.queryNames.get(field) ?? field;
			if (http.bracketFields?.includes(field)) {
				for (const pair of bracketPairs(operation, name, value)) query.append(...pair);
			} else for (const text of textsOf(operation, field, value)) query.append(name, text);
		} else if (place === 'header') {
			headers.push([http.headerNames.get(field) as string, headerOf(operation, field, value)]);
		} else if (place === 'If-Match') headers.push([place, `"${value}"`]);
		else
			body =
				place === 'whole body'
					? value
					: Object.assign(body ?? Object.create(null), { [field]: value });
	}
	const search = query.toString();
	return {
		method: http.method,
		target: search === '' ? path : `${path}?${search}`,
		...(headers.length > 0 && { headers }),
		...(body !== undefined && {
			body: operation.files?.formOf?.(body as object, operation) ?? JSON.stringify(body),
		}),
	};
}

/**
 * Writes a value with brackets, as `items[0][price]=7`.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: a part would get lost or change.
 */
export function bracketPairs(
	operation: Operation,
	name: string,
	value: unknown,
): [name: string, text: string][] {
	if (typeof value !== 'object') return [[name, String(value)]];
	const entries = Object.entries(value ?? {}).filter(([, inner]) => inner !== undefined);
	if (entries.length === 0 || entries.some(([key]) => /^$|[[\]]/.test(key)))
		reject(operation, name, 'brackets cannot contain null, an empty value, or such a key');
	return entries.flatMap(([key, inner]) => bracketPairs(operation, `${name}[${key}]`, inner));
}

function pathPart(operation: Operation, name: string, value: unknown): string {
	const text = value === undefined ? '' : textOf(operation, name, value, false);
	// Browsers resolve dots in URLs, which would address another operation.
	if (text === '' || text === '.' || text === '..') {
		reject(operation, name, `'${text}' cannot be part of a path`);
	}
	return encodeURIComponent(text);
}

function headerOf(operation: Operation, name: string, value: unknown): string {
	const texts = textsOf(operation, name, value);
	const changing = Array.isArray(value) ? /[^ -~]|^ | $|,|^$/ : /[^ -~]|^ | $/;
	if (texts.some((text) => changing.test(text)))
		reject(operation, name, 'a header cannot contain this value');
	return texts.join();
}

/** Converts a value, or each item of a list, to text. */
function textsOf(operation: Operation, name: string, value: unknown): readonly string[] {
	if (!Array.isArray(value)) return [textOf(operation, name, value, false)];
	if (value.length === 0)
		reject(operation, name, 'a URL or header cannot contain an empty list; omit the field');
	return value.map((item) => textOf(operation, name, item, true));
}

/** Converts a value to text. Rejects values that the service would read as another type. */
function textOf(operation: Operation, name: string, value: unknown, isItem: boolean): string {
	if (typeof value === 'string') return value;
	if (typeof value === 'object' && value !== null) {
		reject(operation, name, 'a URL or header cannot contain an object or a nested list');
	}
	const json = operation.input?.json as JsonSchema;
	const schemas = knownFields(json).get(name)?.schemas ?? [];
	const types = allowedTypes(isItem ? itemSchemas(schemas, json) : schemas, json);
	if (types?.has('string') !== false) {
		reject(operation, name, `${value} would arrive as a string; pass a string instead`);
	}
	return String(value);
}

/** @throws {FlotillaError} `FLOTILLA_INPUT_INVALID` */
export function reject(operation: Operation, name: string, message: string): never {
	const path = `/${name}`;
	const text = `The input of ${operation.address} is invalid: ${path}: ${message}. Nothing was sent.`;
	const details = { issues: [{ path, message }] };
	throw failure('FLOTILLA_INPUT_INVALID', 'none', operation, text, { details });
}
