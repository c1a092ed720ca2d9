import { ownPaths } from '@flotilla/gateway';
import { UsageError } from '@flotilla/server/cli';
import type { HttpShape } from 'flotilla';
import type { ImportedApi, ImportedContract, ImportedOperation } from '../imported-api.ts';
import { camelCase, contractName, firstSentence, operationNamer } from '../names.ts';
import { Inexpressible } from '../notes.ts';
import type { Reading } from '../reading.ts';
import { adjustSchemas } from '../schemas/adjust.ts';
import { SchemaReader } from '../schemas/schema-reader.ts';
import {
	loadDocument,
	type OpenApi,
	type Route,
	routesOf,
	type Server,
	type Source,
} from './document.ts';
import { isExported, readExported } from './exported.ts';
import { idempotencyHeaderOf } from './parameters.ts';
import { readRequest } from './request.ts';
import { readResponses } from './responses.ts';
import { authOf, credentialsOf, hasKindsOfCallers } from './security.ts';

/** Reads one contract from an OpenAPI document, or the original ones from a document that Flotilla has exported. */
export async function readOpenApi(
	file: string,
	includes: readonly string[],
	reading: Reading,
): Promise<ImportedApi> {
	const document = await loadDocument(file, includes, reading.notes);
	try {
		return readDocument(document, reading);
	} catch (error) {
		// Validating the whole document first would reject most real ones, for parts that nobody imports.
		if (!(error instanceof TypeError)) throw error;
		throw new UsageError(
			`${file} has a member of the wrong type (${error.message}). Nothing was written. Check it with an OpenAPI validator.`,
		);
	}
}

function readDocument(document: OpenApi, { notes, selection }: Reading): ImportedApi {
	const all = routesOf(document);
	const routes = all.filter(({ place, method, path, tags = [] }) =>
		selection.has(place, `${method} ${path}`, path, ...tags),
	);
	const isOwn = isExported(document, routes);
	const schemas = new SchemaReader(document, { notes, isOwn });
	const source = {
		document,
		notes,
		schemas,
		routes: all,
		hasKindsOfCallers: hasKindsOfCallers(all, document),
	};
	for (const name of Object.keys(document.webhooks ?? {})) {
		if (selection.has(name)) notes.add(name, 'Left out, because webhooks are not supported');
	}
	for (const { place, deprecated, callbacks } of routes) {
		if (deprecated) notes.add(place, 'A deprecation needs a date, so `deprecated` is not set');
		if (callbacks) notes.add(place, 'Callbacks are not imported');
	}
	const contracts = isOwn ? readExported(routes, source) : [readContract(routes, source)];
	return { contracts, definitions: source.schemas.definitions };
}

function readContract(routes: readonly Route[], source: Source): ImportedContract {
	const { document, schemas, notes } = source;
	const nameOperation = operationNamer();
	const operations = routes.flatMap((route) =>
		notes.unlessInexpressible(route.place, () => {
			const operation = readOperation(route, source);
			const original = String(route.operationId ?? route.place.replaceAll('{', 'by '));
			const name = nameOperation(original);
			if (name !== camelCase(original))
				notes.add(`${route.place} as ${name}`, 'Renamed, because the name is too long or taken');
			return { name, ...operation };
		}),
	);
	adjustSchemas(operations, schemas.definitions, notes);
	const description = firstSentence(document.info?.description);
	const settings = {
		version: 1,
		...(description && { description }),
		http: shapeOf(routes, source),
	};
	return { name: contractName(String(document.info?.title ?? 'imported')), settings, operations };
}

function readOperation(route: Route, source: Source): Omit<ImportedOperation, 'name'> {
	const { method, servers: [server] = [], summary, description } = route;
	if (!['GET', 'POST', 'PUT', 'PATCH', 'DELETE'].includes(method))
		throw new Inexpressible(`the method is ${method}`);
	if (server && withoutScheme(server) !== withoutScheme(source.document.servers?.[0]))
		throw new Inexpressible('the operation has its own server');
	if (ownPaths.includes(prefixOf(source.document.servers?.[0] ?? { url: '' }) + route.path)) {
		source.notes.add(
			route.place,
			'The gateway has this path itself, so delete the operation before you serve the contract',
		);
	}
	const request = readRequest(route, source);
	const { binding, ...result } = readResponses(route, source);
	const http = { ...request.binding, ...binding };
	const isQuery = method === 'GET' || result.isStreaming;
	const header = isQuery ? undefined : idempotencyHeaderOf(route)?.name;
	return {
		kind: isQuery ? 'query' : 'command',
		input: request.input,
		...result,
		settings: {
			description: firstSentence(summary ?? description),
			http: Object.keys(http).length === 1 ? http.route : http,
			auth: authOf(route, source),
			deduplicatedBy: header === undefined ? undefined : { header },
		},
	};
}

function shapeOf(routes: readonly Route[], source: Source): HttpShape {
	const prefix = prefixOf(source.document.servers?.[0] ?? { url: '' });
	const [first, ...others] = credentialsOf(routes, source);
	return {
		...(prefix !== '' && { prefix }),
		version: 'none',
		...(first && { credentials: [first, ...others] }),
		unknownFields: 'ignore',
		unknownQueryParameters: 'ignore',
		declaredErrors: 'data',
	};
}

/** Converters from Swagger 2 repeat the server for each operation that names its `schemes`. */
function withoutScheme(server: Server | undefined): string | undefined {
	return server?.url.replace(/^https?:/, '');
}

function prefixOf({ url, variables = {} }: Server): string {
	const whole = url.replaceAll(/\{(.*?)\}/g, (_, name: string) => variables[name]?.default ?? name);
	return (URL.parse(whole, 'http://localhost')?.pathname ?? '').replace(/\/+$/, '');
}
