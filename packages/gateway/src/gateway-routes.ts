import { ambiguityOf, malformed } from '@flotilla/http';
import type { CustomRoute } from './custom-route.ts';
import { CustomRouteHandler } from './custom-route-handler.ts';
import type { HandlerParts } from './handler-parts.ts';
import type { ProxyRoute } from './proxy-route.ts';
import { checkMediaType } from './request-head.ts';
import type { RouteTable, Serve } from './route-table.ts';
import type { AllowedMethods } from './routes.ts';

/** A route beside those of the contracts. */
export type GatewayRoute = ProxyRoute | CustomRoute;

/** The methods that a proxy route forwards. The gateway handles OPTIONS itself. */
export const proxiedMethods: string[] = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE'];

/**
 * Adds the routes beside those of the contracts. They have the same credentials, scopes and rates.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a route is already in use.
 */
export async function addGatewayRoutes(
	table: RouteTable<Serve>,
	allowed: AllowedMethods,
	parts: HandlerParts & { readonly routes: readonly GatewayRoute[] },
): Promise<void> {
	const proxies = parts.routes.filter((route) => route.type === 'proxy');
	for (const route of parts.routes) {
		const isProxy = route.type === 'proxy';
		const handler = isProxy
			? await loadProxy(route, proxies, parts)
			: new CustomRouteHandler(route, parts);
		const path = isProxy ? route.address : route.path;
		const methods = isProxy ? proxiedMethods : [route.method];
		table.add(methods, path, async (context, fields) => {
			const { request } = context;
			context.route = path;
			const ambiguity = ambiguityOf(request.url ?? '');
			if (ambiguity !== undefined) malformed(ambiguity);
			context.reachable = route;
			context.admission = await parts.pipeline.admit(route, context.gatewayRequest());
			checkMediaType(request);
			await handler.serve(context, fields);
		});
		allowed.addPaths([path], ...methods);
	}
}

/** Loads the proxy only where a route needs it: undici alone has over 100 modules. */
async function loadProxy(
	route: ProxyRoute,
	proxies: readonly ProxyRoute[],
	parts: HandlerParts,
): Promise<{ serve: Serve }> {
	const { ProxyHandler } = await import('./proxy/proxy-handler.ts');
	return new ProxyHandler(route, { ...parts, proxies, forwarder: await parts.loadForwarder() });
}
