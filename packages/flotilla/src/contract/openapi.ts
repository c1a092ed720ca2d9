import { type ErrorCode, errorTable } from '../errors/error-table.ts';
import { checkHttp } from './check-http.ts';
import type { HttpOperation, Operation } from './compile-operations.ts';
import type { Contract } from './contract.ts';
import type { ContractDocument, DocumentOptions } from './document.ts';
import { placeOf } from './http-places.ts';
import { fileFormOf, fileResponse, rangeHeader, rangeResponses } from './openapi-files.ts';
import { contractHints, operationHints } from './openapi-hints.ts';
import { securityOf, securitySchemesOf } from './openapi-security.ts';
import { compareText, inOrder } from './order.ts';
import { type JsonSchema, resolveReference } from './schema.ts';
import { Components } from './schema-components.ts';
import { type KnownField, knownFields } from './unknown-fields.ts';

/** The contracts of an OpenAPI document, and the form of their errors. */
export interface OpenApiOptions extends DocumentOptions {
	/** The body of errors, if the gateway formats them. Default: problem details. */
	readonly errorSchema?: JsonSchema | undefined;
}

/**
 * Describes the operations that have an HTTP binding, as an OpenAPI 3.1 document.
 *
 * A pure function of the contracts: the same contracts, in any order, give the same document, so that
 * it can be kept in version control and compared. If versions share a route, it describes the newest.
 *
 * @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: HTTP cannot carry an operation as its binding says.
 * @example
 * const document = openApiDocument({ title: 'Shop', version: '1.0.0', contracts: [Orders, Products] });
 */
export function openApiDocument(options: OpenApiOptions): ContractDocument {
	const { title, version, description, errorSchema } = options;
	const contracts = inOrder(options.contracts);
	const components = new Components('#/components/schemas/', { Problem: problemSchema });
	const formatted = errorSchema && formattedErrors(components.adopt(errorSchema, 'Error'));
	const paths = new Map<string, Map<string, unknown>>();
	for (const contract of contracts) {
		const service = groupOf(contract, contracts);
		for (const operation of contract.operations.values()) {
			const { http } = operation;
			if (http === undefined) continue;
			checkHttp(operation, http);
			const path = paths.get(http.path) ?? new Map<string, unknown>();
			path.set(
				http.method.toLowerCase(),
				describeOperation(contract, { ...operation, service }, components, formatted),
			);
			paths.set(http.path, path);
		}
	}
	return {
		openapi: '3.1.0',
		info: { title, version, ...(description === undefined ? {} : { description }) },
		servers: [{ url: '/' }],
		tags: contracts.map((contract) => ({
			name: groupOf(contract, contracts),
			...(contract.definition.description === undefined
				? {}
				: { description: contract.definition.description }),
			'x-flotilla': contractHints(contract),
		})),
		paths: Object.fromEntries(
			[...paths]
				.toSorted(([a], [b]) => compareText(a, b))
				.map(([path, methods]) => [path, Object.fromEntries(methods)]),
		),
		components: {
			schemas: components.schemas(),
			headers: { RequestId: requestIdHeader },
			securitySchemes: securitySchemesOf(contracts),
		},
	};
}

/** The name before those of operations: `orders`, and `orders.v1` beside a newer version. */
function groupOf({ name, version }: Contract, all: readonly Contract[]): string {
	const isOlder = all.some((other) => other.name === name && other.version > version);
	return isOlder ? `${name}.v${version}` : name;
}

/** @param formatted The responses for errors, if the gateway formats them. */
function describeOperation(
	contract: Contract,
	operation: Operation,
	components: Components,
	formatted: object | undefined,
): unknown {
	const { service, name, description, input } = operation;
	const http = operation.http as HttpOperation;
	const prefix = `${service}.${name}`;
	const fields = input === undefined ? noFields : knownFields(input.json);
	const adopt = (schema: JsonSchema) => components.adopt(schema, `${prefix}.input`, input?.json);
	const body = bodyOf(operation, http, fields);
	const parameters = parametersOf(operation, http, fields, adopt);
	const requestBody =
		body &&
		(operation.files?.fields.size
			? fileFormOf(operation, body, adopt)
			: requestBodyOf(http, adopt(body.schema), body.required));
	const errors = formatted ?? problemsOf(operation, http, body !== undefined, components);
	const hints = operationHints(contract, operation, components, {
		input: body?.schema,
		output: responseBodyOf(operation, http),
		hasProblems: formatted === undefined && http.shape.declaredErrors !== 'data',
	});
	const isUsual = (operation.kind === 'query') === (http.method === 'GET');
	return {
		operationId: prefix,
		tags: [service],
		summary: description ?? sentenceOf(name),
		...(operation.deprecated && { deprecated: true }),
		...(!isUsual && { 'x-kind': operation.kind }),
		security: securityOf(operation),
		parameters,
		...(requestBody && { requestBody }),
		responses: {
			[http.status]: successOf(operation, http, components),
			...(operation.files?.download && rangeResponses),
			...(isConditional(operation, http) && { 304: notModified }),
			...errors,
			...(http.shape.declaredErrors === 'data' && errorDataOf(operation, errors, components)),
		},
		...(Object.keys(hints).length > 0 && { 'x-flotilla': hints }),
	};
}

function requestBodyOf(
	{ acceptsForms, bodyField, mediaType, bracketFields = [] }: HttpOperation,
	schema: JsonSchema,
	required: boolean,
): object {
	const forms = acceptsForms ? ['application/x-www-form-urlencoded', 'multipart/form-data'] : [];
	const encoding = Object.fromEntries(bracketFields.map((field) => [field, deepObject]));
	const ofForms = bracketFields.length > 0 ? { schema, encoding } : { schema };
	return {
		required,
		content: {
			'application/json': { schema },
			...(mediaType !== undefined && { [mediaType]: { schema } }),
			...Object.fromEntries(forms.map((type) => [type, ofForms])),
		},
		...(bodyField !== undefined && { 'x-field': bodyField }),
	};
}

/** The function that formats errors also chooses their statuses. */
function formattedErrors(schema: JsonSchema): object {
	const response = {
		headers: { 'X-Request-Id': requestIdReference },
		content: { 'application/json': { schema } },
	};
	return {
		'4XX': { description: 'The request was rejected.', ...response },
		'5XX': { description: 'The request has failed.', ...response },
	};
}

const deepObject = { style: 'deepObject', explode: true } as const;
const noFields: ReadonlyMap<string, KnownField> = new Map();

function parametersOf(
	operation: Operation,
	http: HttpOperation,
	fields: ReadonlyMap<string, KnownField>,
	adopt: (schema: JsonSchema) => JsonSchema,
): readonly unknown[] {
	const parameters: unknown[] = operation.files?.download ? [rangeHeader] : [];
	for (const field of new Set([...http.pathFields, ...fields.keys()])) {
		const place = placeOf(http, field);
		if (place !== 'path' && place !== 'query' && place !== 'header') continue;
		const { required, schemas } = fields.get(field) as KnownField;
		const name = http.headerNames.get(field) ?? http.queryNames.get(field) ?? field;
		parameters.push({
			name,
			in: place,
			required: place === 'path' || required,
			...(http.bracketFields?.includes(field) && deepObject),
			schema: adopt(oneSchema(schemas)),
			...((place === 'header' || name !== field) && { 'x-field': field }),
		});
	}
	if (http.versionHeader !== undefined) parameters.push(apiVersion(...http.versionHeader));
	if (http.resumeField !== undefined) parameters.push(lastEventId(http.resumeField));
	if (http.matchField !== undefined) parameters.push(ifMatch(http.matchField));
	if (http.cookieField !== undefined && fields.has(http.cookieField)) {
		parameters.push(cookie(cookieName(operation, http.cookieField)));
	}
	if (operation.kind === 'command' && !operation.idempotent) parameters.push(idempotencyKey);
	if (http.awaitOutcome !== undefined) parameters.push(prefer(http.awaitOutcome.waitMs));
	return parameters;
}

/** The part of the input that the body carries; `undefined` when other places carry all of it. */
function bodyOf(
	{ input }: Operation,
	http: HttpOperation,
	fields: ReadonlyMap<string, KnownField>,
): { readonly schema: JsonSchema; readonly required: boolean } | undefined {
	const whole = http.bodyField === undefined ? undefined : fields.get(http.bodyField);
	if (whole !== undefined) return { schema: oneSchema(whole.schemas), required: whole.required };
	if (input === undefined || http.otherFields !== 'body') return undefined;
	const elsewhere = [...fields.keys()].filter((name) => placeOf(http, name) !== 'body');
	const left = [...fields].filter(([name]) => !elsewhere.includes(name));
	if (left.length === 0 && elsewhere.length > 0) return undefined;
	return {
		schema: elsewhere.length === 0 ? input.json : withoutFields(input.json, elsewhere, input.json),
		required: left.some(([, { required }]) => required),
	};
}

/** A schema of objects without some of their fields. */
export function withoutFields(
	json: JsonSchema,
	names: readonly string[],
	root: JsonSchema,
): JsonSchema {
	if (typeof json.$ref === 'string') {
		return withoutFields(resolveReference(json.$ref, root) as JsonSchema, names, root);
	}
	const without: Record<string, unknown> = { ...json };
	if (typeof json.properties === 'object') {
		without.properties = Object.fromEntries(
			Object.entries(json.properties as JsonSchema).filter(([name]) => !names.includes(name)),
		);
	}
	if (Array.isArray(json.required)) {
		without.required = json.required.filter((name) => !names.includes(name));
	}
	for (const applicator of ['allOf', 'anyOf', 'oneOf'] as const) {
		const branches = json[applicator];
		if (!Array.isArray(branches)) continue;
		without[applicator] = branches.map((branch: JsonSchema) => withoutFields(branch, names, root));
	}
	return without;
}

function problemsOf(
	operation: Operation,
	http: HttpOperation,
	hasBody: boolean,
	components: Components,
): object {
	const { auth, errors, input, kind, service, name } = operation;
	const platform = [...always];
	if (auth !== 'public') platform.push('FLOTILLA_UNAUTHENTICATED', 'FLOTILLA_FORBIDDEN');
	if (hasBody) platform.push('FLOTILLA_BODY_TOO_LARGE', 'FLOTILLA_CONTENT_TYPE_UNSUPPORTED');
	if (input !== undefined) platform.push('FLOTILLA_INPUT_INVALID');
	if (kind === 'command' && !operation.idempotent) {
		platform.push(
			'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
			'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
			'FLOTILLA_IDEMPOTENCY_KEY_EXPIRED',
		);
	}
	if (http.resumeField !== undefined)
		platform.push('FLOTILLA_POSITION_INVALID', 'FLOTILLA_POSITION_EXPIRED');
	if (operation.files?.download) platform.push('FLOTILLA_FILE_GONE');
	if (http.matchField !== undefined) platform.push('FLOTILLA_IF_MATCH_MISSING');
	if (http.cookieField !== undefined) platform.push('FLOTILLA_ORIGIN_NOT_ALLOWED');
	const rejections = new Map<number, { codes: string[]; schemas: JsonSchema[] }>();
	const reject = (status: number, code: string, schema: JsonSchema): void => {
		const known = rejections.get(status) ?? { codes: [], schemas: [] };
		rejections.set(status, known);
		known.codes.push(code);
		if (!known.schemas.some((other) => other.$ref !== undefined && other.$ref === schema.$ref)) {
			known.schemas.push(schema);
		}
	};
	for (const { code, status, data } of http.shape.declaredErrors === 'data'
		? []
		: errors.values()) {
		const schema = components.adopt(data.json, `${service}.${name}.${code}`);
		reject(status, code, declaredProblem(code, schema));
	}
	for (const code of platform) reject(errorTable[code].status, code, { $ref: problemReference });
	return Object.fromEntries(
		[...rejections].map(([status, { codes, schemas }]) => [
			status,
			problemOf(status, codes, oneSchema(schemas)),
		]),
	);
}

/** The responses whose bodies are the data of declared errors. A problem of the platform may have the same status. */
function errorDataOf(
	{ errors, service, name }: Operation,
	others: object,
	components: Components,
): object {
	const responses = [...Map.groupBy(errors.values(), ({ status }) => status)].map(
		([status, same]) => {
			const schema = oneSchema(
				same.map(({ code, data }) => components.adopt(data.json, `${service}.${name}.${code}`)),
			);
			const other: { readonly description?: string; readonly content?: object } =
				Reflect.get(others, status) ?? {};
			const description = [...same.map(({ code }) => `\`${code}\``), other.description ?? []]
				.flat()
				.join(', ');
			return [
				status,
				{ ...other, description, content: { 'application/json': { schema }, ...other.content } },
			];
		},
	);
	return Object.fromEntries(responses);
}

function isConditional(operation: Operation, http: HttpOperation): boolean {
	const isRead = operation.kind === 'query' && http.method === 'GET' && !operation.streaming;
	return isRead && http.status < 300 && responseBodyOf(operation, http) !== undefined;
}

function successOf(operation: Operation, http: HttpOperation, components: Components): unknown {
	const { output, streaming, service, name } = operation;
	const adopt = (schema: JsonSchema) =>
		components.adopt(schema, `${service}.${name}.output`, output?.json);
	const headers = {
		'X-Request-Id': requestIdReference,
		...(http.awaitOutcome === undefined ? {} : { 'Preference-Applied': preferenceApplied }),
		...(isConditional(operation, http) && { ETag: contentTag }),
		...(http.versionField === undefined || output === undefined ? {} : { ETag: entityTag }),
		...(http.cookieField !== undefined && { 'Set-Cookie': setCookie }),
		...outputHeadersOf(operation, http, adopt),
	};
	if (operation.files?.download)
		return { ...fileResponse, headers: { ...headers, ...fileResponse.headers } };
	const body = responseBodyOf(operation, http);
	if (body === undefined)
		return { description: http.status < 300 ? 'Done.' : 'A redirect.', headers };
	const schema = adopt(body);
	if (streaming) {
		return {
			description: 'Server-sent events; the `data` of each is one JSON value of this schema.',
			headers,
			content: { 'text/event-stream': { schema } },
		};
	}
	return { description: 'The result.', headers, content: { 'application/json': { schema } } };
}

function outputHeadersOf(
	{ output }: Operation,
	{ responseHeaderNames }: HttpOperation,
	adopt: (schema: JsonSchema) => JsonSchema,
): object {
	const headers = [...responseHeaderNames].map(([field, name]) => {
		const { required, schemas } = knownFields(output?.json ?? {}).get(field) as KnownField;
		return [name, { required, schema: adopt(oneSchema(schemas)), 'x-field': field }];
	});
	return Object.fromEntries(headers);
}

/** The part of the output that the body of a response carries; `undefined` when headers carry all of it. */
export function responseBodyOf({ output }: Operation, http: HttpOperation): JsonSchema | undefined {
	if (output === undefined) return undefined;
	const { json } = output;
	const { responseHeaderNames, responseBodyField, cookieField } = http;
	const fields = knownFields(json);
	if (responseBodyField !== undefined)
		return oneSchema(fields.get(responseBodyField)?.schemas ?? []);
	const elsewhere = [...responseHeaderNames.keys(), cookieField ?? []].flat();
	const isEmpty =
		!json.additionalProperties && fields.keys().every((name) => elsewhere.includes(name));
	if (isEmpty && responseHeaderNames.size > 0) return undefined;
	return elsewhere.length === 0 ? json : withoutFields(json, elsewhere, json);
}

function problemOf(status: number, codes: readonly string[], schema: JsonSchema): unknown {
	const headers: Record<string, unknown> = { 'X-Request-Id': requestIdReference };
	if (status === 401) headers['WWW-Authenticate'] = { schema: { type: 'string' } };
	if (status === 429 || status === 503) {
		headers['Retry-After'] = { description: 'In seconds.', schema: { type: 'integer' } };
	}
	return {
		description: codes.map((code) => `\`${code}\``).join(', '),
		headers,
		content: { 'application/problem+json': { schema } },
	};
}

function declaredProblem(code: string, data: JsonSchema): JsonSchema {
	return {
		allOf: [
			{ $ref: problemReference },
			{ type: 'object', properties: { code: { const: code }, data }, required: ['code', 'data'] },
		],
	};
}

/** Problems that every operation may respond with. */
const always: readonly ErrorCode[] = [
	'FLOTILLA_REQUEST_MALFORMED',
	'FLOTILLA_HANDLER_FAILED',
	'FLOTILLA_UNAVAILABLE',
	'FLOTILLA_OVERLOADED',
	'FLOTILLA_RATE_LIMITED',
	'FLOTILLA_DEADLINE_EXCEEDED',
];

const problemReference = '#/components/schemas/Problem';

const problemSchema: JsonSchema = {
	type: 'object',
	description: 'An error (RFC 9457).',
	properties: {
		type: { type: 'string', format: 'uri', description: 'Identifies the kind of problem.' },
		title: { type: 'string', description: 'Describes the kind of problem.' },
		status: { type: 'integer', description: 'The HTTP status.' },
		detail: { type: 'string', description: 'What happened, and what to do about it.' },
		code: {
			type: 'string',
			description: 'Identifies the kind of problem, in machine-readable form.',
		},
		requestId: { type: 'string', description: 'The value of the X-Request-Id header.' },
		effect: {
			type: 'string',
			enum: ['none', 'unknown', 'done'],
			description:
				'Whether the request took effect: `none` (no), `unknown` (it may have) or `done` (yes).',
		},
		errors: {
			type: 'array',
			description: 'The problems with the input.',
			items: {
				type: 'object',
				properties: {
					path: { type: 'string', description: 'The place, a JSON Pointer (RFC 6901).' },
					message: { type: 'string' },
				},
				required: ['path', 'message'],
			},
		},
		data: { description: 'The data of an error that the operation declares.' },
	},
	required: ['type', 'title', 'status', 'detail', 'code', 'requestId', 'effect'],
};

const requestIdHeader = {
	description: 'Identifies this request in the logs; copied from the request if it has one.',
	schema: { type: 'string', pattern: '^[A-Za-z0-9._-]{1,128}$' },
};

const requestIdReference = { $ref: '#/components/headers/RequestId' };

/** Describes a header or a cookie whose value is a string. */
function text(description: string): object {
	return { description, schema: { type: 'string' } };
}

/** Describes an optional header of a request. */
function header(name: string, description: string): object {
	return { name, in: 'header', required: false, ...text(description) };
}

const idempotencyKey = {
	...header(
		'Idempotency-Key',
		'For 7 days by default, a repeated request with the same key and input gets the first result.',
	),
	schema: { type: 'string', minLength: 1, maxLength: 255 },
};

function apiVersion(name: string, value: string): unknown {
	const description =
		'The version of the API. Without it, the oldest version of this route responds.';
	return { ...header(name, description), required: true, schema: { type: 'string', const: value } };
}

function ifMatch(field: string): unknown {
	const description = 'The `ETag` of the state that the change is based on.';
	return { ...header('If-Match', description), required: true, example: '"7"', 'x-field': field };
}

/** The name of a cookie, whose prefix makes browsers keep it for this origin only, and only over TLS. */
export function cookieName({ service }: Operation, field: string): string {
	return `__Host-${service}.${field}`;
}

function lastEventId(field: string): unknown {
	const description = `The id of the last event that the client has got. It replaces \`${field}\`.`;
	return header('Last-Event-ID', description);
}

function cookie(name: string): unknown {
	return { name, in: 'cookie', required: false, ...text('Browsers send it by themselves.') };
}

const setCookie = text('Keeps or deletes the cookie of the operation.');

const notModified = { description: 'The result still has the `ETag` in `If-None-Match`.' };

const contentTag = text('Identifies this result, for `If-None-Match`.');

const entityTag = text('The version of the resource, for `If-Match`.');

function prefer(waitMs: number): unknown {
	const description = `\`wait=N\`: how many seconds to wait for the outcome, 0 to 30 (RFC 7240). Default: ${waitMs / 1_000}.`;
	return { ...header('Prefer', description), example: 'wait=10' };
}

const preferenceApplied = text('The preferences of `Prefer` that were applied.');

function oneSchema(schemas: readonly unknown[]): JsonSchema {
	const distinct = [...new Map(schemas.map((schema) => [JSON.stringify(schema), schema])).values()];
	return (distinct.length === 1 ? distinct[0] : { anyOf: distinct }) as JsonSchema;
}

/** A name as words: `Find invoice` for `findInvoice`. */
function sentenceOf(name: string): string {
	const words = name.replaceAll(/[A-Z]/g, (letter) => ` ${letter.toLowerCase()}`);
	return words.charAt(0).toUpperCase() + words.slice(1);
}
