import { malformed } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import {
	allowedTypes,
	type HttpOperation,
	type Issue,
	itemSchemas,
	type JsonSchema,
	type KnownField,
	knownFields,
	type Operation,
	unknownFields,
} from 'flotilla/gateway';
import type { Query } from './query-string.ts';
import { isObject, shortened } from './strict-json.ts';

/** The parts of a request that become the input of an operation. */
export interface RequestParts {
	/** Decoded values, by field. */
	readonly path: Readonly<Record<string, string | undefined>>;
	readonly query: Query;
	/** The parsed body; `undefined` when there is none. */
	readonly body: unknown;
	/** The header `If-Match`. */
	readonly ifMatch?: string | undefined;
	/** The header `Last-Event-ID`. */
	readonly lastEventId?: string | undefined;
	/** The value of the operation's cookie. */
	readonly cookie?: string | undefined;
}

/**
 * Builds the input of an operation from requests: from path and query for GET, from path and body otherwise.
 * Converts strings to the types in the JSON Schema.
 *
 * Each field has exactly one source, and the schema must know it. The call itself validates the
 * values.
 */
export class RequestInput {
	readonly #operation: Operation;
	readonly #http: HttpOperation;
	readonly #json: JsonSchema;
	readonly #fields: ReadonlyMap<string, TextReader>;
	/** The field that comes from the cookie; the operation that makes the cookie takes none. */
	readonly #cookieField: string | undefined;

	/**
	 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: a field of the path or query can only be an
	 *   object.
	 */
	constructor(operation: Operation, http: HttpOperation) {
		this.#operation = operation;
		this.#http = http;
		this.#json = operation.input?.json ?? {};
		const known = operation.input === undefined ? noFields : knownFields(this.#json);
		const { cookieField } = http;
		this.#cookieField =
			cookieField !== undefined && known.has(cookieField) ? cookieField : undefined;
		const texts = [...known].filter(
			([name]) => http.method === 'GET' || http.pathFields.includes(name),
		);
		this.#fields = new Map(
			texts.map(([name, field]) => [name, this.#readerOf(name, field)] as const),
		);
	}

	/**
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: `details.issues` names fields that are unknown or come
	 *   from the wrong source; `FLOTILLA_IF_MATCH_MISSING`; `FLOTILLA_REQUEST_MALFORMED`: a query key occurs
	 *   twice, or `If-Match` has no version.
	 */
	read({ path, query, body, ifMatch, lastEventId, cookie }: RequestParts): unknown {
		const input: Record<string, unknown> =
			this.#http.method === 'GET' ? this.#fromQuery(query) : this.#fromBody(query, body);
		for (const name of this.#http.pathFields) {
			input[name] = this.#fields.get(name)?.one(path[name] ?? '');
		}
		const { matchField, resumeField } = this.#http;
		// A browser reconnects to the same URL, whose token is older.
		if (resumeField !== undefined && lastEventId) input[resumeField] = lastEventId;
		if (matchField !== undefined) input[matchField] = this.#versionIn(ifMatch);
		if (this.#cookieField !== undefined && cookie !== undefined) input[this.#cookieField] = cookie;
		if (this.#operation.input === undefined) return undefined;
		rejectUnknownFields(this.#operation, input);
		return input;
	}

	/** The version in an entity tag. Proxies that compress make it a weak one, which means the same here. */
	#versionIn(ifMatch: string | undefined): number {
		const { address } = this.#operation;
		if (ifMatch === undefined) {
			const message = `${address} changes only what its caller has seen.`;
			throw new FlotillaError('FLOTILLA_IF_MATCH_MISSING', message);
		}
		const version = /^(?:W\/)?"(\d{1,15})"$/.exec(ifMatch)?.[1];
		if (version !== undefined) return Number(version);
		malformed(
			`The header If-Match of ${address} must be the ETag of an earlier response, such as "7".`,
		);
	}

	#fromQuery(query: Query): Record<string, unknown> {
		const input: Record<string, unknown> = {};
		const issues: Issue[] = [];
		for (const [name, values] of query) {
			const path = pointer(name);
			if (this.#http.pathFields.includes(name)) {
				issues.push({ path, message: 'This field comes from the path' });
			} else if (this.#operation.input === undefined) {
				issues.push({ path, message: 'This field is unknown' });
			} else input[name] = this.#textsOf(name, values);
		}
		if (issues.length > 0) throwInvalidInput(this.#operation, issues);
		return input;
	}

	#textsOf(name: string, values: readonly string[]): unknown {
		const reader = this.#fields.get(name);
		if (reader?.many !== undefined) return values.map(reader.many);
		if (values.length > 1) {
			malformed(`The query has the key '${shortened(name)}' twice, but the field is not a list.`);
		}
		const [value = ''] = values;
		return reader === undefined ? value : reader.one(value);
	}

	#fromBody(query: Query, body: unknown): Record<string, unknown> {
		const issues: Issue[] = [];
		for (const name of query.keys()) {
			const message = 'Send this field in the body; only GET has query parameters';
			issues.push({ path: pointer(name), message });
		}
		if (body !== undefined && !isObject(body)) {
			throwInvalidInput(this.#operation, [{ path: '', message: 'The body must be an object' }]);
		}
		const input = (body ?? {}) as Record<string, unknown>;
		for (const name of Object.keys(input)) {
			if (this.#http.pathFields.includes(name)) {
				issues.push({ path: pointer(name), message: 'This field comes from the path' });
			} else if (name === this.#http.matchField) {
				issues.push({ path: pointer(name), message: 'Send this field as the header If-Match' });
			} else if (name === this.#cookieField) {
				issues.push({ path: pointer(name), message: 'This field comes from a cookie' });
			} else if (this.#operation.input === undefined) {
				issues.push({ path: pointer(name), message: 'This field is unknown' });
			}
		}
		if (issues.length > 0) throwInvalidInput(this.#operation, issues);
		return input;
	}

	#readerOf(name: string, { schemas }: KnownField): TextReader {
		const types = allowedTypes(schemas, this.#json);
		const one = textReader(types);
		const takesList = types?.has('array') === true && !this.#http.pathFields.includes(name);
		if (types !== undefined && !takesList && [...types].every(isComposite)) {
			throw new FlotillaError(
				'FLOTILLA_CONTRACT_INVALID',
				`${this.#operation.address} is invalid: its field '${name}' comes from the path or query, which can only contain strings, numbers and booleans.`,
			);
		}
		if (!takesList) return { one, many: undefined };
		return { one, many: textReader(allowedTypes(itemSchemas(schemas, this.#json), this.#json)) };
	}
}

/**
 * Rejects fields that the contract does not know: validators would silently drop them.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`
 */
export function rejectUnknownFields(operation: Operation, input: unknown): void {
	const unknown = unknownFields(operation.input?.json ?? {}, input);
	if (unknown.length === 0) return;
	throwInvalidInput(
		operation,
		unknown.map((path) => ({ path, message: 'This field is unknown' })),
	);
}

function throwInvalidInput({ address }: Operation, issues: readonly Issue[]): never {
	const named = issues.slice(0, 3).map(({ path, message }) => `${shortened(path)}: ${message}`);
	throw new FlotillaError(
		'FLOTILLA_INPUT_INVALID',
		`The input of ${address} is invalid: ${named.join('; ')}.`,
		{ details: { issues } },
	);
}

interface TextReader {
	readonly one: (text: string) => unknown;
	/** Converts each value of a list; `undefined` when the field is not a list. */
	readonly many: ((text: string) => unknown) | undefined;
}

const noFields: ReadonlyMap<string, KnownField> = new Map();

/**
 * Converts a string to the type in its schema. It stays a string where the schema allows one, or where it
 * does not fit: the validation then reports the problem.
 *
 * @param types The types that the schema allows; `undefined` for all.
 */
function textReader(types: ReadonlySet<string> | undefined): (text: string) => unknown {
	if (types === undefined || types.has('string')) return (text) => text;
	const takesNumber = types.has('number') || types.has('integer');
	const takesBoolean = types.has('boolean');
	const takesNull = types.has('null');
	return (text) => {
		if (takesNumber && /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/.test(text)) {
			return Number(text);
		}
		if (takesBoolean && (text === 'true' || text === 'false')) return text === 'true';
		return takesNull && text === 'null' ? null : text;
	};
}

function isComposite(type: string): boolean {
	return type === 'object' || type === 'array' || type === 'null';
}

function pointer(name: string): string {
	return `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;
}
