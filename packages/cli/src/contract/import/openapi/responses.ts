import { STATUS_CODES } from 'node:http';
import type { HttpBinding } from 'flotilla';
import { isAppHeader } from 'flotilla/internal';
import type { ImportedErrors, ImportedOperation } from '../imported-api.ts';
import { camelCase, Names } from '../names.ts';
import { Inexpressible } from '../notes.ts';
import { type SchemaNode, unionOf } from '../schemas/schema-node.ts';
import { jsonTypeIn, type ResponseObject, type Route, resolved, type Source } from './document.ts';
import { type BoundField, idempotencyHeaderOf } from './parameters.ts';
import { objectOf } from './request.ts';
import { textKindOf } from './text-schema.ts';

type Listed = readonly [status: string, response: ResponseObject];

interface Result extends Pick<ImportedOperation, 'output' | 'isStreaming'> {
	readonly binding: Omit<HttpBinding, 'route'>;
}

const EVENTS = 'text/event-stream';

export function readResponses(
	route: Route,
	source: Source,
): Result & { readonly errors: ImportedErrors } {
	const { place, responses = {} } = route;
	const all = Object.entries(responses)
		.filter(([status]) => !status.startsWith('x-'))
		.map(([status, one]): Listed => [status, resolved(source.document, one) ?? {}]);
	const matching = (pattern: RegExp) => all.filter(([status]) => pattern.test(status));
	const successes =
		[/^2/, /^30[12378]$/, /^default$/].map(matching).find(({ length }) => length > 0) ?? [];
	// A declared error is final, but these ask for a retry. So does 409 while the first request with a key is running.
	const rejections = matching(
		idempotencyHeaderOf(route) ? /^(?!408|409|429)4\d\d$/ : /^(?!408|429)4\d\d$/,
	);
	const result = readResult(successes, place, source);
	for (const listed of all) {
		const [status, { links, headers = {} }] = listed;
		if (links !== undefined) source.notes.add(place, 'Links are not imported');
		if (successes.includes(listed)) continue;
		if (!rejections.includes(listed))
			source.notes.add(
				place,
				`The response ${status} is an error of the platform, not a declared one`,
			);
		else if (Object.keys(headers).length > 0)
			source.notes.add(`${place}.${status}`, 'The headers of an error are not imported');
	}
	return {
		...result,
		errors: Object.fromEntries(rejections.map((one) => readError(one, place, source))),
	};
}

function readResult(successes: readonly Listed[], place: string, source: Source): Result {
	const [code, { content = {} }] = successes[0] ?? ['204', {}];
	if (jsonTypeIn(content) === undefined && EVENTS in content)
		return readStream(content[EVENTS]?.schema, place, source);
	const bodies = successes.map(([, response]) => readBody(response, place, source));
	const body = bodies.some(Boolean)
		? unionOf(bodies.map((one) => one ?? { type: 'null' }))
		: undefined;
	const status = Number(successes[bodies.findIndex(Boolean)]?.[0] ?? code) || 200;
	if (successes.length > 1)
		source.notes.add(
			place,
			`Calls accept each status of success, but a service always responds with ${status}`,
		);
	const headers = readHeaders(successes, status >= 300, place, source);
	if (headers.length === 0)
		return {
			output: body,
			isStreaming: false,
			binding: status === (body ? 200 : 204) ? {} : { status },
		};
	const responseHeaders = Object.fromEntries(headers.map(({ field, name }) => [field, name]));
	return {
		output: objectOf([
			...(body ? [{ field: 'body', isRequired: true, schema: body }] : []),
			...headers,
		]),
		isStreaming: false,
		binding: {
			...(status !== 200 && { status }),
			...(body && { responseBody: 'body' }),
			responseHeaders,
		},
	};
}

function readStream(schema: unknown, place: string, { schemas }: Source): Result {
	const output = schemas.variantOf(schemas.read(schema, `${place}.output`), 'response');
	if (schemas.alternativesOf(output).every(({ type }) => type === 'object'))
		return { output, isStreaming: true, binding: {} };
	throw new Inexpressible('the events of the response are not described as JSON objects');
}

function readBody(
	{ content = {} }: ResponseObject,
	place: string,
	{ schemas, notes }: Source,
): SchemaNode | undefined {
	const types = Object.keys(content);
	if (types.length === 0) return undefined;
	const type = jsonTypeIn(content);
	if (type === undefined || content[type]?.schema?.format === 'binary')
		throw new Inexpressible(`the response is ${types.join(' or ')}`);
	for (const one of types) {
		if (!/^application\/json\s*(?:;|$)|^\*\/\*$/.test(one))
			notes.add(place, `Responses are application/json, never ${one}`);
	}
	return schemas.variantOf(schemas.read(content[type]?.schema, `${place}.output`), 'response');
}

function readHeaders(
	successes: readonly Listed[],
	isRedirect: boolean,
	place: string,
	source: Source,
): readonly Omit<BoundField, 'in'>[] {
	const { document, schemas, notes } = source;
	const given = [
		...(isRedirect ? [{ Location: {} }] : []),
		...successes.map(([, { headers = {} }]) => headers),
	].flatMap(Object.entries);
	const names = new Names(['body']);
	return [...new Map(given.map((entry) => [entry[0].toLowerCase(), entry])).values()].flatMap(
		([name, header]) =>
			notes.unlessInexpressible(`${place}.${name}`, () => {
				if (!isAppHeader(name)) throw new Inexpressible('the gateway sets this header itself');
				const node = schemas.read(resolved(document, header)?.schema, `${place}.${name}`);
				const schema = textKindOf(node, schemas) === undefined ? { type: 'string' } : node;
				return {
					name,
					field: names.take(camelCase(name)),
					schema,
					isRequired: isRedirect && /^location$/i.test(name),
				};
			}),
	);
}

function readError(
	[status, { content = {} }]: Listed,
	place: string,
	{ schemas, notes }: Source,
): readonly [string, ImportedErrors[string]] {
	const code = status === '422' ? 'invalid' : camelCase(STATUS_CODES[status] ?? `status ${status}`);
	const type = jsonTypeIn(content);
	if (type === undefined && Object.keys(content).length > 0)
		notes.add(`${place}.${status}`, 'The body of an error is not imported, because it is not JSON');
	const data =
		type === undefined
			? { type: 'object' }
			: schemas.variantOf(schemas.read(content[type]?.schema, `${place}.${status}`), 'response');
	return [code, { status: Number(status), data }];
}
