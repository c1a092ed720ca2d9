import type { IncomingHttpHeaders } from 'node:http';
import { malformed } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import {
	deleteUnknownFields,
	type FieldPlace,
	foreignFields,
	type HttpOperation,
	type Issue,
	type JsonSchema,
	knownFields,
	type Operation,
	placeOf,
	unknownFields,
} from 'flotilla/internal';
import { BracketFields } from './bracket-fields.ts';
import type { Query } from './query-string.ts';
import { isObject, rejectMarked, shortened } from './strict-json.ts';
import { isTextField, plainPairs, TextField, valueOfKey } from './text-fields.ts';
import { UnknownFieldsError } from './unknown-fields-error.ts';

/** The parts of a request that become the input of an operation. */
export interface RequestParts {
	/** Decoded values, by field. */
	readonly path: Readonly<Record<string, string | undefined>>;
	readonly query: Query;
	/** The parsed body, or the parts in JSON of a form with files; `undefined` when there is none. */
	readonly body: unknown;
	/** The body, if it is a form. */
	readonly form?: Query | undefined;
	/** The files that have arrived in the form, by field. */
	readonly files?: Readonly<Record<string, unknown>> | undefined;
	readonly headers: IncomingHttpHeaders;
	/** The value of the operation's cookie. */
	readonly cookie?: string | undefined;
}

type Input = Record<string, unknown>;

const noFields: JsonSchema = { properties: {} };
const UNKNOWN = 'This field is unknown';
const FOREIGN = 'This field belongs to an alternative that the value does not match';

/**
 * Builds the input of an operation from requests. Converts strings to the types in the JSON Schema.
 *
 * Each field has exactly one place. A field in another place, or one that the schema does not know, is rejected or ignored as
 * the contract says. The call itself validates the values.
 */
export class RequestInput {
	readonly #operation: Operation;
	readonly #http: HttpOperation;
	readonly #json: JsonSchema;
	/** The places of the fields that the schema names. */
	readonly #places = new Map<string, FieldPlace>();
	readonly #texts = new Map<string, TextField>();
	/** The fields of a form with files that no text can stand for. */
	readonly #jsonFields = new Set<string>();
	/** The fields in the query, by the names of their parameters. */
	readonly #queryFields = new Map<string, string>();
	readonly #headerFields: readonly (readonly [field: string, header: string])[];
	readonly #queryBrackets: BracketFields;
	readonly #formBrackets: BracketFields;

	/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: a field that arrives as text can only be an object. */
	constructor(operation: Operation, http: HttpOperation) {
		this.#operation = operation;
		this.#http = http;
		this.#json = operation.input?.json ?? noFields;
		const textPlaces = ['path', 'query', 'header', ...(http.acceptsForms ? ['body'] : [])];
		const { bracketFields = [] } = http;
		for (const field of knownFields(this.#json).keys()) {
			const place = placeOf(http, field);
			this.#places.set(field, place);
			if (bracketFields.includes(field)) continue;
			const isInFileForm = place === 'body' && operation.files?.fields.size;
			if (isInFileForm && !isTextField(this.#json, field)) this.#jsonFields.add(field);
			else if (isInFileForm || textPlaces.includes(place))
				this.#texts.set(field, new TextField(operation, field));
			if (place === 'query') this.#queryFields.set(http.queryNames.get(field) ?? field, field);
		}
		this.#headerFields = [...http.headerNames].map(([field, name]) => [field, name.toLowerCase()]);
		const bracketsIn = (place: FieldPlace): BracketFields => {
			const fields = bracketFields.filter((field) => this.#places.get(field) === place);
			return new BracketFields(
				this.#json,
				new Map(fields.map((field) => [http.queryNames.get(field) ?? field, field])),
			);
		};
		this.#queryBrackets = bracketsIn('query');
		this.#formBrackets = bracketsIn('body');
	}

	/**
	 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`: `details.issues` names fields that are unknown or in the wrong
	 *   place; `FLOTILLA_IF_MATCH_MISSING`; `FLOTILLA_REQUEST_MALFORMED`: a key occurs twice, or `If-Match` has no version.
	 */
	read(parts: RequestParts): unknown {
		const { query, form, body } = parts;
		const issues: Issue[] = [];
		const input = this.#fromBody(
			form === undefined ? body : Object.assign(this.#fromForm(form), body),
			issues,
		);
		if (this.#operation.files !== undefined) this.#addFiles(input, parts.files, issues);
		if (query.size > 0) this.#addQuery(input, query, issues);
		if (issues.length > 0) throwInvalidInput(this.#operation, issues);
		this.#addHead(input, parts);
		if (this.#http.shape.unknownFields === 'ignore') {
			deleteUnknownFields(this.#json, input);
			rejectMarked(input);
		} else rejectUnknownFields(this.#operation, input);
		return this.#operation.input === undefined ? undefined : input;
	}

	/** Whether a part of a form with files is JSON, whatever its type says. */
	takesOnlyJson(field: string): boolean {
		return this.#jsonFields.has(field);
	}

	/** Only the gateway says where the bytes of a file are, so a client cannot name those of another. */
	#addFiles(input: Input, files: RequestParts['files'], issues: Issue[]): void {
		for (const field of this.#operation.files?.fields.keys() ?? []) {
			if (input[field] === undefined) continue;
			issues.push({
				path: pointer(field),
				message: 'Send this field as a file in a multipart form',
			});
		}
		Object.assign(input, files);
	}

	#addHead(input: Input, { path, headers, cookie }: RequestParts): void {
		const { pathFields, matchField, resumeField, cookieField } = this.#http;
		for (const field of pathFields)
			input[field] = this.#texts.get(field)?.convert(path[field] ?? '');
		for (const [field, name] of this.#headerFields) {
			const value = headers[name];
			if (value !== undefined) input[field] = this.#texts.get(field)?.fromHeader(String(value));
		}
		const lastEventId = headers['last-event-id'];
		// A browser reconnects to the same URL, whose token is older.
		if (resumeField !== undefined && lastEventId) input[resumeField] = lastEventId;
		if (matchField !== undefined) input[matchField] = this.#versionIn(headers['if-match']);
		// The operation that makes the cookie takes none.
		const takesCookie = cookieField !== undefined && this.#places.has(cookieField);
		if (takesCookie && cookie !== undefined) input[cookieField] = cookie;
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

	#addQuery(input: Input, query: Query, issues: Issue[]): void {
		const { otherFields, shape } = this.#http;
		const fieldOf = (key: string) => this.#texts.get(this.#queryFields.get(key) ?? '');
		for (const [key, texts] of plainPairs(this.#queryBrackets.take(query, input), fieldOf)) {
			const field =
				this.#queryFields.get(key) ??
				(otherFields === 'query' && this.#isFurther(key) ? key : undefined);
			if (field !== undefined) input[field] = valueOfKey(this.#texts.get(field), key, texts);
			else if (shape.unknownQueryParameters !== 'ignore') issues.push(this.#misplaced(key));
		}
	}

	/** Whether the schema allows a field that it does not name. */
	#isFurther(key: string): boolean {
		return !this.#places.has(key) && unknownFields(this.#json, { [key]: '' }).length === 0;
	}

	#fromForm(form: Query): Input {
		const body: Input = {};
		const fieldOf = (key: string) => this.#texts.get(key);
		for (const [key, texts] of plainPairs(this.#formBrackets.take(form, body), fieldOf)) {
			const isWanted = this.#places.get(key) === 'body' || this.#isFurther(key);
			body[key] = isWanted ? valueOfKey(fieldOf(key), key, texts) : texts;
		}
		return body;
	}

	#fromBody(body: unknown, issues: Issue[]): Input {
		const { bodyField, shape } = this.#http;
		if (body === undefined) return {};
		if (bodyField !== undefined) return { [bodyField]: body };
		if (!isObject(body)) {
			throwInvalidInput(this.#operation, [{ path: '', message: 'The body must be an object' }]);
		}
		const input = body as Input;
		for (const key of Object.keys(input)) {
			if ((this.#places.get(key) ?? 'body') === 'body') continue;
			if (shape.unknownFields === 'ignore') delete input[key];
			else issues.push(this.#misplaced(key));
		}
		return input;
	}

	#misplaced(key: string): Issue {
		const { queryNames, headerNames } = this.#http;
		const place = this.#places.get(key);
		if (place === undefined) return { path: pointer(key), message: UNKNOWN };
		const messages: Readonly<Record<FieldPlace, string>> = {
			path: 'This field comes from the path',
			query: `Send this field as the query parameter ${queryNames.get(key) ?? key}`,
			header: `Send this field as the header ${headerNames.get(key)}`,
			'If-Match': 'Send this field as the header If-Match',
			cookie: 'This field comes from a cookie',
			'whole body': 'Send the value of this field as the body',
			body: 'Send this field in the body',
		};
		return { path: pointer(key), message: messages[place] };
	}
}

/**
 * Rejects fields that the contract does not know: validators would silently drop them.
 *
 * @throws {FlotillaError} `FLOTILLA_INPUT_INVALID`
 */
export function rejectUnknownFields(operation: Operation, input: unknown): void {
	const json = operation.input?.json ?? noFields;
	const unknown = unknownFields(json, input);
	const paths = unknown.length > 0 ? unknown : foreignFields(json, input);
	if (paths.length === 0) return;
	const message = unknown.length > 0 ? UNKNOWN : FOREIGN;
	const issues = paths.map((path) => ({ path, message }));
	throw new UnknownFieldsError(input, 'FLOTILLA_INPUT_INVALID', messageOf(operation, issues), {
		details: { issues },
	});
}

function throwInvalidInput(operation: Operation, issues: readonly Issue[]): never {
	throw new FlotillaError('FLOTILLA_INPUT_INVALID', messageOf(operation, issues), {
		details: { issues },
	});
}

function messageOf({ address }: Operation, issues: readonly Issue[]): string {
	const named = issues
		.slice(0, 3)
		.map(({ path, message }) => (path === '' ? message : `${shortened(path)}: ${message}`));
	return `The input of ${address} is invalid: ${named.join('; ')}.`;
}

function pointer(name: string): string {
	return `/${name.replaceAll('~', '~0').replaceAll('/', '~1')}`;
}
