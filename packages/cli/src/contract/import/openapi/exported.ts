// A document of `flotilla contract export` also has the headers and errors of the platform, which are no part of its contracts.
import type { HttpBinding, HttpShape } from 'flotilla';
import { basePathOf } from 'flotilla/internal';
import {
	type ImportedContract,
	type ImportedErrors,
	type ImportedOperation,
	withSchemas,
} from '../imported-api.ts';
import type { SchemaNode } from '../schemas/schema-node.ts';
import type { OpenApi, Route, Source } from './document.ts';
import { idempotencyHeaderOf } from './parameters.ts';
import { objectOf } from './request.ts';
import { authOf } from './security.ts';

interface ContractHints {
	readonly name: string;
	readonly version: number;
	readonly http?: HttpShape;
}

interface OperationHints extends Partial<Pick<ImportedOperation, 'input' | 'output' | 'errors'>> {
	readonly http?: HttpBinding;
	readonly timeoutMs?: number;
	readonly secret?: readonly string[];
}

export function isExported({ tags = [] }: OpenApi, routes: readonly Route[]): boolean {
	const own = tags.filter((tag) => tag['x-flotilla'] !== undefined).map(({ name }) => name);
	return own.length > 0 && routes.every((route) => own.includes(route.tags?.[0] ?? ''));
}

export function readExported(
	routes: readonly Route[],
	source: Source,
): readonly ImportedContract[] {
	return [...Map.groupBy(routes, ({ tags }) => tags?.[0])].map(([tag, own]) => {
		const { description, 'x-flotilla': hints } =
			source.document.tags?.find(({ name }) => name === tag) ?? {};
		const { name, version, http } = hints as ContractHints;
		const operations = own
			.map((route) => readOperation(route, basePathOf(http ?? {}, version), source))
			.map((one) => withSchemas(one, (schema, place) => source.schemas.read(schema, place)));
		return {
			name,
			settings: { version, ...(description && { description }), ...(http && { http }) },
			operations,
		};
	});
}

function readOperation(route: Route, basePath: string, source: Source): ImportedOperation {
	const {
		method,
		path,
		place,
		summary,
		responses = {},
		'x-kind': kind = method === 'GET' ? 'query' : 'command',
	} = route;
	const hints = (route['x-flotilla'] ?? {}) as OperationHints;
	const [type, body] = Object.entries(Object.values(responses)[0]?.content ?? {})[0] ?? [];
	const header = idempotencyHeaderOf({ ...route, method: 'POST' })?.name;
	return {
		name: place.slice(place.lastIndexOf('.') + 1),
		kind,
		input: hints.input ?? inputOf(route),
		output: hints.output ?? body?.schema,
		isStreaming: type === 'text/event-stream',
		errors: hints.errors ?? errorsOf(route),
		settings: {
			description: summary,
			http: hints.http ?? (`${method} ${path.slice(basePath.length)}` as HttpBinding['route']),
			auth: authOf(route, { ...source, hasKindsOfCallers: false }),
			timeoutMs: hints.timeoutMs,
			secret: hints.secret,
			...(kind === 'command' &&
				(header === undefined ? { idempotent: true } : { deduplicatedBy: { header } })),
		},
	};
}

function inputOf({ parameters, requestBody }: Route): SchemaNode | undefined {
	const body = requestBody?.content?.['application/json']?.schema;
	const fields = parameters
		.filter((one) => one.in === 'path' || one.in === 'query' || one['x-field'] !== undefined)
		.map(({ name, 'x-field': field = name, required = false, schema = {} }) => ({
			field,
			isRequired: required,
			schema,
		}));
	return fields.length === 0 ? body : objectOf(fields, body);
}

function errorsOf({ responses = {} }: Route): ImportedErrors {
	const declared = Object.entries(responses).flatMap(([status, { content }]) => {
		const schema: SchemaNode = content?.['application/problem+json']?.schema ?? {};
		return (schema.anyOf ?? [schema]).flatMap(({ allOf }) => {
			const { code, data } = allOf?.[1]?.properties ?? {};
			return code === undefined ? [] : [[code.const, { status: Number(status), data }]];
		});
	});
	return Object.fromEntries(declared);
}
