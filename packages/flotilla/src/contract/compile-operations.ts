import { compileSchema } from './compile-schema.ts';
import type {
	AwaitOutcome,
	CommandDefinition,
	ContractDefinition,
	Deprecation,
	ErrorOf,
	HttpBinding,
	LaneOptions,
	OperationDefinition,
	StreamOf,
	Upcaster,
} from './definition.ts';
import { filesOf, type OperationFiles } from './file-fields.ts';
import { basePathOf, type HttpShape } from './http-shape.ts';
import { throwInvalidContract } from './invalid-contract.ts';
import { isMemberName, memberNameRule, rejectUnknownKeys } from './naming.ts';
import { type JsonSchema, resolveReference, type Schema, type WireSchema } from './schema.ts';
import { allowedTypes, type KnownField, knownFields } from './unknown-fields.ts';
import { upcastersOf } from './upcast.ts';

/** A query or command, validated and ready to be called, served and exported. */
export interface Operation {
	readonly kind: 'query' | 'command';
	readonly name: string;
	/** The name of the contract, which is that of the service. */
	readonly service: string;
	readonly version: number;
	/** `orders@1/place`: the name on the wire, in traces and in logs. */
	readonly address: string;
	readonly description: string | undefined;
	readonly input: WireSchema | undefined;
	/** The functions of a command's `from`, oldest first. */
	readonly upcasters: readonly Upcaster[];
	/** The schema of the result, or of each value of a streaming result. */
	readonly output: WireSchema | undefined;
	readonly streaming: boolean;
	/** The schema of the pieces that the saga of a command streams. */
	readonly pieces?: WireSchema | undefined;
	/** `undefined` if it neither takes nor returns a file. */
	readonly files: OperationFiles<Operation> | undefined;
	/** The secret fields of the output. */
	readonly secret: readonly string[];
	readonly errors: ReadonlyMap<string, DeclaredErrorType>;
	readonly http: HttpOperation | undefined;
	/** `public`, or the required scopes with spaces between them. */
	readonly auth: string | undefined;
	/** `undefined` for the limit `callTimeoutMs` of the calling process. */
	readonly timeoutMs: number | undefined;
	readonly slo: OperationDefinition['slo'];
	readonly deprecated: Deprecation | undefined;
	/** Whether the results of the command are not recorded. */
	readonly idempotent: boolean;
	/** How the jobs of the command run. */
	readonly lane: LaneOptions;
}

export interface DeclaredErrorType {
	readonly code: string;
	readonly data: WireSchema;
	readonly status: number;
}

export interface HttpOperation {
	readonly method: string;
	/** The whole path: `/v1/orders/{id}`. */
	readonly path: string;
	/** The fields of the input that are in the path. */
	readonly pathFields: readonly string[];
	/** The conventions of its contract. */
	readonly shape: HttpShape;
	/** The header that names the version of its contract. */
	readonly versionHeader: readonly [name: string, value: string] | undefined;
	/** The names of the query parameters that the binding lists, by field of the input. */
	readonly queryNames: ReadonlyMap<string, string>;
	/** The names of request headers, by field of the input. */
	readonly headerNames: ReadonlyMap<string, string>;
	/** The field of the input that is the whole body. */
	readonly bodyField: string | undefined;
	/** The place of the fields that the binding does not name. */
	readonly otherFields: 'query' | 'body';
	readonly acceptsForms: boolean;
	/** The fields of the query or the form that are written with brackets. */
	readonly bracketFields?: readonly string[] | undefined;
	/** The `Content-Type` of a JSON body for an external API, if it is not the usual one. */
	readonly mediaType?: string | undefined;
	/** The names of response headers, by field of the output. */
	readonly responseHeaderNames: ReadonlyMap<string, string>;
	/** The field of the output that is the whole body. */
	readonly responseBodyField: string | undefined;
	/** The status of a successful response. */
	readonly status: number;
	readonly awaitOutcome: Required<AwaitOutcome> | undefined;
	/** The field of the input that names an account whose attempts are limited. */
	readonly limitAttemptsBy: string | undefined;
	/** The field of the output that is the `ETag`. */
	readonly versionField: string | undefined;
	/** The field of the input that comes from `If-Match`. */
	readonly matchField: string | undefined;
	/** The field of the input and the output that travels in a cookie. */
	readonly cookieField: string | undefined;
	/** The field of the input and of each value from which a stream resumes. */
	readonly resumeField: string | undefined;
}

const statusOfName: ReadonlyMap<string, number> = new Map([
	['invalid', 422],
	['unauthenticated', 401],
	['forbidden', 403],
	['notFound', 404],
	['conflict', 409],
	['gone', 410],
	['tooManyRequests', 429],
]);

const knownKeys = [
	'description',
	'input',
	'output',
	'secret',
	'errors',
	'http',
	'grpc',
	'auth',
	'timeoutMs',
	'deprecated',
	'slo',
];
/** The names of `LaneOptions`. */
export const laneKeys: readonly string[] = [
	'concurrency',
	'perSecond',
	'fair',
	'concurrencyPerGroup',
];
const bindingKeys = [
	'route',
	'query',
	'headers',
	'body',
	'form',
	'brackets',
	'mediaType',
	'status',
	'responseHeaders',
	'responseBody',
	'awaitOutcome',
	'limitAttemptsBy',
	'version',
	'cookie',
	'resume',
];
/** No segment is empty but the last, and each has at most one field. */
const ROUTE = /^(GET|POST|PUT|PATCH|DELETE) ((?:\/(?!\/)[\w.~:@-]*(?:\{\w+\}[\w.~:@-]*)?)+)$/;
const commandKeys = ['idempotent', 'deduplicatedBy', ...laneKeys, 'from', 'pieces'];

/** Validates and compiles every operation of a contract. */
export function compileOperations(
	service: string,
	definition: ContractDefinition,
): ReadonlyMap<string, Operation> {
	const operations = new Map<string, Operation>();
	const add = (kind: Operation['kind'], name: string, given: OperationDefinition): void => {
		const address = `${service}@${definition.version}/${name}`;
		if (!isMemberName(name) || name === 'try' || name === 'then') {
			reject(address, `its name must be ${memberNameRule}; 'try' and 'then' are reserved`);
		}
		if (operations.has(name)) reject(address, 'a query and a command have the same name');
		const { deprecated } = definition;
		const whole = deprecated === undefined ? given : { deprecated, ...given };
		operations.set(name, compileOperation(kind, service, definition, name, whole));
	};
	for (const [name, given] of Object.entries(definition.queries ?? {})) add('query', name, given);
	for (const [name, given] of Object.entries(definition.commands ?? {}))
		add('command', name, given);
	for (const operation of operations.values()) checkAwaitOutcome(operation, operations);
	checkRoutes(operations);
	return operations;
}

function compileOperation(
	kind: Operation['kind'],
	service: string,
	contract: ContractDefinition,
	name: string,
	given: OperationDefinition & CommandDefinition,
): Operation {
	const address = `${service}@${contract.version}/${name}`;
	const known = kind === 'command' ? [...knownKeys, ...commandKeys] : knownKeys;
	rejectUnknownKeys(address, given, known);
	const streaming = isStream(given.output);
	if (streaming && kind === 'command') reject(address, 'only queries can have streaming results');
	const { timeoutMs = streaming ? Number.POSITIVE_INFINITY : undefined } = given;
	if (timeoutMs !== undefined && (!streaming || timeoutMs !== Infinity))
		checkRange(address, 'timeoutMs', timeoutMs, 1, 3_600_000, false);
	const scopes = [given.auth ?? 'public'].flat();
	const isMixed = scopes.length > 1 ? scopes.includes('public') : scopes.length === 0;
	if (isMixed || !scopes.every((scope) => /^[!#-[\]-~]{1,255}$/.test(scope))) {
		reject(address, `auth is '${given.auth}', but must be 'public' or a scope (RFC 6749, 3.3)`);
	}
	const input = given.input && compileSchema(address, 'input', given.input);
	if (input !== undefined && !isObjectSchema(input.json, input.json)) {
		reject(address, 'its input schema must describe an object');
	}
	const item = isStream(given.output) ? given.output.item : (given.output as Schema | undefined);
	const output = item && compileSchema(address, 'output', item);
	return {
		kind,
		name,
		service,
		version: contract.version,
		address,
		description: given.description,
		input,
		upcasters: upcastersOf(given),
		output,
		streaming,
		pieces: given.pieces && compileSchema(address, 'pieces', given.pieces),
		files: filesOf(input, output),
		secret: given.secret ?? [],
		errors: compileErrors(address, given.errors ?? {}),
		http: compileHttp(address, kind, contract, given, { input, output }),
		auth: given.auth && scopes.join(' '),
		slo: given.slo,
		timeoutMs,
		deprecated: given.deprecated && checkedDeprecation(address, given.deprecated),
		idempotent: given.idempotent ?? false,
		lane: laneOf(given),
	};
}

/** The `LaneOptions` that are set. `service()` checks them: a page that imports a contract runs no jobs. */
export function laneOf(given: LaneOptions): LaneOptions {
	return Object.fromEntries(
		Object.entries(given).filter(([name, value]) => laneKeys.includes(name) && value !== undefined),
	);
}

function checkedDeprecation(address: string, given: Deprecation): Deprecation {
	const { since, sunset, see } = given;
	rejectUnknownKeys(`${address}, deprecated`, given, ['since', 'sunset', 'see']);
	for (const [name, day] of Object.entries({ since, sunset: sunset ?? since })) {
		if (/^\d{4}-\d\d-\d\d$/.test(day) && !Number.isNaN(Date.parse(day))) continue;
		reject(address, `deprecated.${name} is '${day}', but must be a day such as 2026-12-01`);
	}
	if (sunset !== undefined && sunset < since)
		reject(address, 'deprecated.sunset is before deprecated.since');
	// The address becomes part of a header.
	if (see !== undefined && !/^(https?:\/\/|\/)[!#-;=?-~]*$/.test(see)) {
		reject(address, `deprecated.see is '${see}', but must be an address or a path`);
	}
	return given;
}

function compileErrors(
	address: string,
	errors: Readonly<Record<string, Schema | ErrorOf>>,
): ReadonlyMap<string, DeclaredErrorType> {
	const compiled = new Map<string, DeclaredErrorType>();
	for (const [code, given] of Object.entries(errors)) {
		if (!isMemberName(code)) reject(address, `the error name '${code}' must be ${memberNameRule}`);
		const explicit = '~flotilla' in given ? given : undefined;
		const status = explicit?.status ?? statusOfName.get(code) ?? 409;
		checkRange(address, `the status of the error '${code}'`, status, 400, 499);
		const data = compileSchema(address, `errors.${code}`, explicit?.data ?? (given as Schema));
		compiled.set(code, { code, data, status });
	}
	return compiled;
}

function compileHttp(
	address: string,
	kind: Operation['kind'],
	{ version, http: shape = {} }: ContractDefinition,
	given: OperationDefinition,
	{ input, output }: Readonly<Record<'input' | 'output', WireSchema | undefined>>,
): HttpOperation | undefined {
	if (given.http === undefined) return undefined;
	if (given.auth === undefined) {
		reject(address, "it has `http` but no `auth`: set `auth` to 'public' or a scope");
	}
	const binding: HttpBinding = typeof given.http === 'string' ? { route: given.http } : given.http;
	rejectUnknownKeys(`${address}, http`, binding, bindingKeys);
	const match = ROUTE.exec(binding.route);
	if (match === null) reject(address, `the route '${binding.route}' must be METHOD /path/{field}`);
	const [, method = '', path = ''] = match;
	const pathFields = [...path.matchAll(/\{([^}]+)\}/g)].map(([, field = '']) => field);
	checkPathFields(address, pathFields, input);
	const { status = output ? 200 : 204, awaitOutcome, limitAttemptsBy } = binding;
	checkRange(address, 'its HTTP status', status, 200, 308);
	const versionField = binding.version;
	const matchField = kind === 'command' ? versionField : undefined;
	if (versionField !== undefined) {
		if (isStream(given.output)) reject(address, 'streaming results cannot have a `version`');
		// A deleted resource has no version any more.
		if (kind === 'query' || output !== undefined) {
			checkVersion(address, 'output', versionField, output);
		}
		if (kind === 'command') checkVersion(address, 'input', versionField, input);
		if (pathFields.includes(versionField)) reject(address, 'its `version` is a field of its path');
	}
	return {
		method,
		path: basePathOf(shape, version) + path,
		pathFields,
		shape,
		versionHeader:
			typeof shape.version === 'object'
				? [shape.version.header, shape.version.value ?? `${version}`]
				: undefined,
		queryNames: namesOf(binding.query),
		headerNames: namesOf(binding.headers),
		bodyField: binding.body,
		otherFields: method === 'GET' || binding.body !== undefined ? 'query' : 'body',
		acceptsForms: Boolean(binding.form),
		bracketFields: binding.brackets,
		mediaType: binding.mediaType,
		responseHeaderNames: namesOf(binding.responseHeaders),
		responseBodyField: binding.responseBody,
		status,
		awaitOutcome: awaitOutcome && { waitMs: 2_000, ...awaitOutcome },
		limitAttemptsBy,
		versionField,
		matchField,
		cookieField: binding.cookie,
		resumeField: binding.resume,
	};
}

function namesOf(given: HttpBinding['query'] = []): ReadonlyMap<string, string> {
	return new Map(
		Array.isArray(given) ? given.map((field) => [field, field]) : Object.entries(given),
	);
}

function checkVersion(
	address: string,
	place: string,
	name: string,
	schema: WireSchema | undefined,
): void {
	const field = fieldsOf(schema).get(name);
	const types = field?.required && allowedTypes(field.schemas, (schema as WireSchema).json);
	if (types && types.size === 1 && types.has('integer')) return;
	reject(address, `its ${place} has no required whole number '${name}'`);
}

function checkPathFields(
	address: string,
	pathFields: readonly string[],
	input: WireSchema | undefined,
): void {
	if (new Set(pathFields).size < pathFields.length) reject(address, 'its path repeats a field');
	const fields = fieldsOf(input);
	for (const name of pathFields) {
		const field = fields.get(name);
		if (field === undefined) {
			reject(address, `its path has the field {${name}}, which the input schema lacks`);
		}
		const types = allowedTypes(field.schemas, (input as WireSchema).json);
		if (types === undefined || types.has('object') || types.has('array')) {
			reject(address, `the path has {${name}}, which is not a plain text, number or boolean`);
		}
	}
}

/** Two operations under one method and path: only one of them could ever be reached. */
function checkRoutes(operations: ReadonlyMap<string, Operation>): void {
	const taken = new Map<string, string>();
	for (const { address, http } of operations.values()) {
		if (http === undefined) continue;
		const route = `${http.method} ${http.path.replaceAll(/\{[^}]+\}/g, '{}')}`;
		const other = taken.get(route);
		if (other !== undefined) reject(address, `${other} has the same route`);
		taken.set(route, address);
	}
}

/** Checks that the streaming query can follow the result: the result has all fields of its input. */
function checkAwaitOutcome(operation: Operation, all: ReadonlyMap<string, Operation>): void {
	const { address, kind, http, output } = operation;
	const wait = http?.awaitOutcome;
	if (wait === undefined) return;
	rejectUnknownKeys(`${address}, awaitOutcome`, wait, ['watch', 'while', 'waitMs']);
	if (kind !== 'command') reject(address, 'only commands can have `awaitOutcome`');
	const watch = all.get(wait.watch);
	if (watch === undefined || !watch.streaming) {
		reject(address, `awaitOutcome.watch '${wait.watch}' is not a streaming query`);
	}
	const conditions = Object.keys(wait.while);
	if (conditions.length === 0) reject(address, 'awaitOutcome.while is empty');
	const result = fieldsOf(output);
	const needed = [...fieldsOf(watch.input)].filter(([, { required }]) => required);
	for (const field of [...conditions, ...needed.map(([name]) => name)]) {
		if (!result.has(field)) reject(address, `awaitOutcome needs '${field}' in the output`);
	}
	checkRange(address, 'awaitOutcome.waitMs', wait.waitMs, 0, 30_000, false);
}

function isStream(output: Schema | StreamOf | undefined): output is StreamOf {
	return (output as StreamOf | undefined)?.['~flotilla'] === 'stream';
}

function isObjectSchema(
	schema: unknown,
	root: JsonSchema,
	above: readonly unknown[] = [],
): boolean {
	if (typeof schema !== 'object' || schema === null || above.includes(schema)) return false;
	const json = schema as JsonSchema;
	if (json.type === 'object') return true;
	const below = [...above, schema];
	const describes = (part: unknown): boolean => isObjectSchema(part, root, below);
	if (typeof json.$ref === 'string') return describes(resolveReference(json.$ref, root));
	if (Array.isArray(json.allOf)) return json.allOf.some(describes);
	const branches = json.anyOf ?? json.oneOf;
	return Array.isArray(branches) && branches.length > 0 && branches.every(describes);
}

function fieldsOf(schema: WireSchema | undefined): ReadonlyMap<string, KnownField> {
	return schema === undefined ? new Map() : knownFields(schema.json);
}

/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID` */
export function checkRange(
	address: string,
	name: string,
	value: number,
	least: number,
	most: number,
	isWhole = true,
): void {
	if (value >= least && value <= most && (!isWhole || Number.isInteger(value))) return;
	reject(address, `${name} is ${value}, but must be ${least} to ${most}`);
}

function reject(address: string, reason: string): never {
	return throwInvalidContract(`${address} is invalid: ${reason}.`);
}
