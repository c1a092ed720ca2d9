import { ambiguityOf, traversalOf } from '@flotilla/http';
import type { Contract } from 'flotilla';
import type { GatewayOptions } from './gateway.ts';
import { proxiedMethods } from './gateway-routes.ts';
import { resolveGatewayLimits } from './limits.ts';
import { graphqlPath, mcpPath, ownPaths } from './own-routes.ts';
import { loadPages } from './pages/page-directory.ts';
import { PageRoutes } from './pages/page-routes.ts';
import type { ProxyRoute } from './proxy-route.ts';
import { countedRates, rateInWords } from './rates/request-rate.ts';
import type { Reachable } from './reachable.ts';
import { RouteTable } from './route-table.ts';
import { AllowedMethods, endpointsOf } from './routes.ts';

/** The way that a request would take through a gateway. */
export interface FoundRoute {
	/** The route with its fields: `/v1/orders/{id}`, `/erp/*`. */
	readonly route: string;
	/** `public`, or the scope that callers need; `undefined` where each operation of a request has its own. */
	readonly auth: string | undefined;
	/** The rates that count the request: `600 requests in 60 seconds are allowed for each principal`. */
	readonly rates: readonly string[];
	/** The target of the request: an operation, the origins of an external service with their shares, or a page. */
	readonly targets: readonly string[];
	/** The reason why the gateway would still reject the path. */
	readonly rejection?: string;
}

/** A route with everything that a report about it needs. */
interface Entry {
	readonly path: string;
	readonly reachable?: Reachable | undefined;
	readonly auth?: string;
	readonly targets: readonly string[];
}

/**
 * Finds the route that a request would take through a gateway with these options. Opens and sends nothing.
 *
 * @param request A method in capitals, and a path that may have a query.
 * @returns `undefined` if the gateway would respond with 404 or 405.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the options are invalid. `FLOTILLA_REQUEST_MALFORMED`: the path
 *   cannot be decoded.
 */
export async function findRoute(
	contracts: readonly Contract[],
	options: {
		readonly [Name in 'docs' | 'mcp' | 'pages' | 'rates' | 'routes']?:
			| GatewayOptions[Name]
			| undefined;
	} & { readonly [Name in 'graphql' | 'grpc']?: GatewayOptions[Name] | false | undefined },
	{ method, path }: { readonly method: string; readonly path: string },
): Promise<FoundRoute | undefined> {
	const table = new RouteTable<Entry>(path.length);
	const add = (methods: readonly string[], entry: Entry) => table.add(methods, entry.path, entry);
	for (const endpoint of endpointsOf(contracts)) {
		const operations = endpoint.routes.map(({ operation }) => operation);
		const targets = operations.map(({ address }) => address);
		add([endpoint.method], { path: endpoint.path, reachable: operations[0], targets });
	}
	for (const route of options.routes ?? []) {
		if (route.type === 'custom') {
			add([route.method], {
				path: route.path,
				reachable: route,
				targets: ['a function in routes'],
			});
		} else {
			add(proxiedMethods, { path: route.address, reachable: route, targets: targetsOf(route) });
		}
	}
	for (const entry of options.grpc ? await grpcEntries(contracts) : []) add(['POST'], entry);
	for (const own of ownPaths) add(['GET'], { path: own, auth: 'public', targets: ['the gateway'] });
	if (options.graphql) add(['GET', 'POST'], { path: graphqlPath, targets: ['GraphQL'] });
	if (options.mcp) add(['POST'], { path: mcpPath, targets: ['MCP'] });
	if (options.docs !== false) {
		add(['GET'], { path: '/docs/*', auth: 'public', targets: ['the API page'] });
	}
	const pages = await Promise.all((options.pages ?? []).map(loadPages));
	for (const page of new PageRoutes(pages, new AllowedMethods([], [])).paths) {
		add(['GET'], { path: page, auth: 'public', targets: ['a page'] });
	}
	const found = table.find(method, path)?.target;
	if (found === undefined) return undefined;
	const { reachable, auth = reachable?.auth, targets, path: route } = found;
	const rates = countedRates(options.rates ?? [], contracts, options.routes ?? []).filter(
		({ operations }) => reachable && operations?.has(reachable) !== false,
	);
	const isOperation = reachable?.kind !== undefined;
	const rejection = reachable && (isOperation ? traversalOf(path) : ambiguityOf(path));
	return { route, auth, rates: rates.map(rateInWords), targets, ...(rejection && { rejection }) };
}

async function grpcEntries(contracts: readonly Contract[]): Promise<readonly Entry[]> {
	const { grpcServices } = await import('./grpc/grpc-methods.ts');
	const { methods } = grpcServices(contracts, undefined, resolveGatewayLimits());
	return [...methods].map(([path, { operation }]) => ({
		path,
		reachable: operation,
		targets: [operation.address],
	}));
}

function targetsOf({ to, mirror }: ProxyRoute): readonly string[] {
	const total = Object.values(to).reduce((sum, weight) => sum + weight, 0);
	const targets = Object.entries(to).map(
		([origin, weight]) => `${origin} (${Math.round((weight / total) * 1_000) / 10} %)`,
	);
	return mirror === undefined ? targets : [...targets, `${mirror} (copies)`];
}
