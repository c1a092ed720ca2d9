// The checks of HTTP bindings that `contract()` leaves to servers and exporters, so that pages need not load them.
import { fileProblems } from './check-files.ts';
import type { HttpOperation, Operation } from './compile-operations.ts';
import { filledFields } from './filled-fields.ts';
import { placeOf } from './http-places.ts';
import type { HttpShape, TokenSource } from './http-shape.ts';
import { throwInvalidContract } from './invalid-contract.ts';
import { rejectUnknownKeys } from './naming.ts';
import type { JsonSchema } from './schema.ts';
import { allowedTypes, itemSchemas, knownFields } from './unknown-fields.ts';

const REDIRECTS: readonly number[] = [301, 302, 303, 307, 308];
/** Headers that describe the connection or the encoding of the body. */
const FRAMING =
	/^(?:connection|content-(?:encoding|length|type)|keep-alive|te|trailer|transfer-encoding|upgrade)$/i;
const SET_BY_GATEWAY =
	/^(?:access-control-.*|flotilla-.*|idempotency-replayed|ratelimit(?:-policy)?|traceparent|vary|x-content-type-options|x-request-id)$/i;
const CHOICES = {
	unknownFields: ['reject', 'ignore'],
	unknownQueryParameters: ['reject', 'ignore'],
	trailingSlash: ['strict', 'ignore'],
	declaredErrors: ['problem', 'data'],
} as const;

/** Whether a response may get this header from an app. The gateway sets the others itself. */
export function isAppHeader(name: string): boolean {
	return isToken(name) && !FRAMING.test(name) && !SET_BY_GATEWAY.test(name);
}

/** The names on the way to the account of `limitAttemptsBy`. A field may have a dot in its own name. */
export function accountPathOf({ input }: Operation, path: string): readonly string[] {
	return path.includes('.') && !knownFields(input?.json ?? {}).has(path) ? path.split('.') : [path];
}

/** @throws {FlotillaError} `FLOTILLA_CONTRACT_INVALID`: HTTP cannot carry the operation as its binding says. */
export function checkHttp(operation: Operation, http: HttpOperation): void {
	const { address, service } = operation;
	const subject = `\`http\` of the contract '${service}'`;
	for (const problem of shapeProblems(subject, http.shape)) {
		throwInvalidContract(`${subject} is invalid: ${problem}.`);
	}
	for (const find of [
		fileProblems,
		requestProblems,
		bodyProblems,
		accountProblems,
		responseProblems,
		statusProblems,
	]) {
		for (const problem of find(operation, http)) {
			throwInvalidContract(`${address} is invalid: ${problem}.`);
		}
	}
}

function* shapeProblems(subject: string, shape: HttpShape): Iterable<string> {
	const { prefix = '', version = 'path', credentials } = shape;
	rejectUnknownKeys(subject, shape, ['prefix', 'version', 'credentials', ...Object.keys(CHOICES)]);
	if (!/^(?:\/(?!\.\.?(?:\/|$))[\w.~-]+)*$/.test(prefix)) {
		yield `the prefix '${prefix}' must be a path such as /api, without a slash at its end`;
	}
	if (version !== 'path' && version !== 'none') {
		if (!isToken(version?.header) || !/^[!-~]+$/.test(version.value ?? '1')) {
			yield "version must be 'path', 'none', or a header such as { header: 'Api-Version', value: '2026-01' }";
		}
		rejectUnknownKeys(`${subject}, version`, version, ['header', 'value']);
	}
	const isList = Array.isArray(credentials) && credentials.length > 0;
	if (credentials !== undefined && !(isList && credentials.every(isTokenSource))) {
		yield "credentials must be a list of sources such as { scheme: 'Token' }, { header: 'X-Token' } or { cookie: 'session' }";
	}
	for (const [key, choices] of Object.entries<readonly string[]>(CHOICES)) {
		const given = shape[key as keyof typeof CHOICES];
		if (given === undefined || choices.includes(given)) continue;
		yield `${key} is '${given}', but must be '${choices.join("' or '")}'`;
	}
}

function isTokenSource(source: TokenSource): boolean {
	const keys = Object.keys(source ?? {}).toSorted();
	const isKnown = ['cookie', 'header', 'scheme', 'header,scheme'].includes(keys.join());
	return isKnown && Object.values(source).every(isToken);
}

function* requestProblems({ input }: Operation, http: HttpOperation): Iterable<string> {
	const { method, pathFields, queryNames, headerNames, bodyField, matchField, cookieField } = http;
	const fields = knownFields(input?.json ?? {});
	const bound = [...queryNames.keys(), ...headerNames.keys(), bodyField].filter(isDefined);
	for (const field of bound) {
		if (!fields.has(field)) yield `\`http\` binds the field '${field}', which its input lacks`;
	}
	for (const field of repeated([...bound, ...pathFields, matchField, cookieField])) {
		yield `its field '${field}' is bound to two places`;
	}
	const others = [...fields.keys()].filter((one) => ![...bound, ...pathFields].includes(one));
	for (const name of repeated([
		...queryNames.values(),
		...(http.otherFields === 'query' ? others : []),
	])) {
		yield `two fields are bound to the query parameter '${name}'`;
	}
	yield* headerProblems(
		headerNames,
		(name) => isToken(name) && !FRAMING.test(name) && !/^accept$/i.test(name),
	);
	if (method === 'GET' && (bodyField !== undefined || http.acceptsForms)) {
		yield 'GET has no body, so it cannot have `body` or `form`';
	}
	if (bodyField !== undefined && http.acceptsForms) yield 'it cannot have both `body` and `form`';
}

function* bodyProblems({ input }: Operation, http: HttpOperation): Iterable<string> {
	const { method, mediaType, bracketFields = [], acceptsForms } = http;
	for (const field of method === 'PATCH' && input ? filledFields(input) : []) {
		if (!placeOf(http, field).endsWith('body')) continue;
		yield `its field '${field}' has a default, or a part of it has, so a PATCH would overwrite what its caller did not send. Remove the default from this input: \`partial()\` and \`optional()\` keep it. If a conversion fills the field, put \`optional()\` after the conversion`;
	}
	if (mediaType !== undefined && !/^application\/[\w.-]+\+json$/.test(mediaType)) {
		yield `its mediaType is '${mediaType}', but must be a kind of JSON such as application/merge-patch+json`;
	}
	for (const field of bracketFields) {
		const place = knownFields(input?.json ?? {}).has(field) && placeOf(http, field);
		if (place !== 'query' && !(place === 'body' && acceptsForms))
			yield `\`brackets\` names '${field}', which is no field of its query or its form`;
	}
}

/** Without its account, an attempt would escape the limit. */
function* accountProblems(operation: Operation, http: HttpOperation): Iterable<string> {
	const { limitAttemptsBy } = http;
	if (limitAttemptsBy === undefined) return;
	const root = operation.input?.json ?? {};
	let json = root;
	for (const name of accountPathOf(operation, limitAttemptsBy)) {
		const field = knownFields(json, root).get(name);
		if (!field?.required)
			yield `limitAttemptsBy '${limitAttemptsBy}' is not a required input field`;
		json = { anyOf: field?.schemas };
	}
	if (operation.streaming) yield 'streaming results cannot have `limitAttemptsBy`';
}

function* responseProblems(
	{ output, streaming }: Operation,
	http: HttpOperation,
): Iterable<string> {
	const { responseHeaderNames: names, responseBodyField, cookieField } = http;
	const bound = [...names.keys(), responseBodyField].filter(isDefined);
	if (bound.length === 0) return;
	const json = output?.json ?? {};
	const fields = knownFields(json);
	if (streaming) yield 'streaming results cannot have `responseHeaders` or `responseBody`';
	for (const field of bound) {
		if (!fields.has(field)) yield `\`http\` binds the field '${field}', which its output lacks`;
	}
	if (allowedTypes([json], json)?.size !== 1) yield 'its output must always be an object';
	for (const field of repeated([...bound, cookieField])) {
		yield `its field '${field}' is bound to two places`;
	}
	yield* headerProblems(names, isAppHeader);
	for (const [field, { schemas, required }] of fields) {
		const name = names.get(field)?.toLowerCase();
		if (name !== undefined && !isText(schemas, json)) {
			yield `its field '${field}' is a header, which can only contain strings, numbers and booleans`;
		}
		if (name === 'set-cookie' && required) {
			yield `its field '${field}' must be optional, because the typed client cannot read Set-Cookie`;
		}
		if (responseBodyField !== undefined && ![...bound, cookieField].includes(field)) {
			yield `its field '${field}' would be lost: beside \`responseBody\`, each field needs a header`;
		}
	}
}

function* statusProblems({ output }: Operation, http: HttpOperation): Iterable<string> {
	const { status, responseHeaderNames } = http;
	if (status < 300) return;
	if (!REDIRECTS.includes(status)) {
		yield `its HTTP status is ${status}, but must be 200 to 299, or one of ${REDIRECTS.join(', ')}`;
	}
	const [field = ''] = [...responseHeaderNames].find(([, name]) => /^location$/i.test(name)) ?? [];
	if (!knownFields(output?.json ?? {}).get(field)?.required) {
		yield "a redirect needs a required output field for its target: `responseHeaders: { url: 'Location' }`";
	}
}

function* headerProblems(
	names: ReadonlyMap<string, string>,
	isAllowed: (name: string) => boolean,
): Iterable<string> {
	for (const [field, name] of names) {
		if (!isAllowed(name)) yield `its field '${field}' cannot be bound to the header '${name}'`;
	}
	for (const name of repeated([...names.values()].map((one) => one.toLowerCase()))) {
		yield `two fields are bound to the header '${name}'`;
	}
}

/** Whether the values are scalars or lists of them. */
function isText(schemas: readonly unknown[], root: JsonSchema): boolean {
	const items = allowedTypes(itemSchemas(schemas, root), root);
	const isObject = allowedTypes(schemas, root)?.has('object') ?? true;
	return !isObject && items !== undefined && !items.has('object') && !items.has('array');
}

/** RFC 9110, section 5.6.2. */
function isToken(name: unknown): boolean {
	return typeof name === 'string' && /^[\w!#$%&'*+.^`|~-]+$/.test(name);
}

function isDefined(name: string | undefined): name is string {
	return name !== undefined;
}

function repeated(names: readonly (string | undefined)[]): readonly string[] {
	return names.filter(isDefined).filter((name, index, all) => all.indexOf(name) < index);
}
