import { openApiDocument } from 'flotilla/internal';
import type { Verifier } from './credentials/verifier.ts';
import type { HandlerParts } from './handler-parts.ts';
import type { RequestContext, ResponseHeaders } from './request-context.ts';
import { errorSchemaOf } from './responses/error-format.ts';
import { jsonType } from './responses/json-responses.ts';
import { transformedContracts } from './responses/transform.ts';
import type { RouteTable, Serve } from './route-table.ts';

/** How the OpenAPI document names the API. */
export interface ApiTitles {
	readonly title: string;
	readonly version: string;
	readonly description: string | undefined;
}

export const graphqlPath = '/graphql';
export const mcpPath = '/mcp';

/** The paths that the gateway reserves for itself. */
export const ownPaths: readonly string[] = ['/openapi.json', '/health/live', '/health/ready'];

/** Adds the gateway's own routes: its OpenAPI document and health. */
export function addOwnRoutes(
	table: RouteTable<Serve>,
	options: HandlerParts & ApiTitles & { readonly verify: Verifier | undefined },
	servesGraphql: boolean,
): void {
	const { fleet, title, version, description, isClosing } = options;
	const contracts = transformedContracts(fleet.contracts, options.transforms);
	const errorSchema = errorSchemaOf(options.errors.given);
	let document: string | undefined;
	const describe = (): string => {
		const about = { title, version, ...(description !== undefined && { description }) };
		const api = openApiDocument({ ...about, contracts, errorSchema });
		if (options.verify?.organizations !== undefined) addOrganization(api.paths as Paths);
		// The page at /docs looks for it.
		return JSON.stringify({ ...api, ...(servesGraphql && { 'x-graphql': graphqlPath }) });
	};
	const own = (path: string, serve: (context: RequestContext) => Promise<void> | void): void => {
		table.add(['GET'], path, (context) => {
			context.route = path;
			context.quiet = true;
			return serve(context);
		});
	};
	own('/openapi.json', (context) => {
		document ??= describe();
		return options.responses.send(context, document, { headers: jsonHeaders() });
	});
	own('/health/live', (context) => context.respond(200, jsonHeaders(), '{"live":true}'));
	own('/health/ready', async (context) => {
		// A drain shows at once, and also if it begins during the check.
		const ready = !isClosing() && (await fleet.health({ cached: true })).ready && !isClosing();
		// The parts name databases and services, so only the operations port shows them.
		context.respond(ready ? 200 : 503, jsonHeaders(), JSON.stringify({ ready }));
	});
}

type Paths = Record<string, Record<string, { security?: unknown[]; parameters?: unknown[] }>>;

/** Lets generated clients name an organization in each operation that needs credentials. */
function addOrganization(paths: Paths): void {
	const description = 'The organization for which the call is made, percent-encoded.';
	const header = {
		name: 'Flotilla-Organization',
		in: 'header',
		description,
		schema: { type: 'string' },
	};
	for (const operation of Object.values(paths).flatMap((methods) => Object.values(methods)))
		if (operation.security?.length)
			operation.parameters = [...(operation.parameters ?? []), header];
}

function jsonHeaders(): ResponseHeaders {
	return { 'content-type': jsonType, 'cache-control': 'no-store' };
}
