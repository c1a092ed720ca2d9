import { ambiguityOf, malformed } from '@flotilla/http';
import type { FastifyInstance } from 'fastify';
import type { CustomRoute } from './custom-route.ts';
import { CustomRouteHandler } from './custom-route-handler.ts';
import type { HandlerParts } from './handler-parts.ts';
import type { ProxyRoute } from './proxy-route.ts';
import type { Reachable } from './reachable.ts';
import { throwInvalidOptions } from './rejections.ts';
import { contextOf, type RequestContext } from './request-context.ts';
import { type AllowedMethods, routerPath } from './routes.ts';

/** A route beside those of the contracts. */
export type GatewayRoute = ProxyRoute | CustomRoute;

type RouteDefinition = Parameters<FastifyInstance['route']>[0];

/** The methods that a proxy route forwards. The gateway handles OPTIONS itself. */
export const proxiedMethods: string[] = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE'];

/**
 * Adds the routes beside those of the contracts. They have the same credentials, scopes and rates.
 *
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a route is already in use.
 */
export async function addGatewayRoutes(
	app: FastifyInstance,
	allowed: AllowedMethods,
	parts: HandlerParts & { readonly routes: readonly GatewayRoute[] },
): Promise<void> {
	const proxies: RouteDefinition[] = [];
	for (const route of parts.routes) {
		if (route.type === 'proxy') proxies.push(await loadProxy(route, parts));
		else addCustom(route, app, parts);
	}
	await app.register((scope, _options, done) => {
		scope.removeAllContentTypeParsers();
		// The handler streams the body.
		scope.addContentTypeParser('*', (_request, _body, parsed) => parsed(null));
		try {
			for (const definition of proxies) addRoute(scope, definition);
			done();
		} catch (error) {
			done(error as Error);
		}
	});
	for (const route of parts.routes) {
		if (route.type === 'proxy') allowed.addPaths([route.address], ...proxiedMethods);
		else allowed.addPaths([route.path], route.method);
	}
}

/** Loads the proxy only where a route needs it: undici alone has over 100 modules. */
async function loadProxy(route: ProxyRoute, parts: HandlerParts): Promise<RouteDefinition> {
	const { ProxyHandler } = await import('./proxy/proxy-handler.ts');
	const handler = new ProxyHandler(route, { ...parts, forwarder: await parts.loadForwarder() });
	return {
		method: proxiedMethods,
		url: route.address,
		onRequest: (request) => admit(route, contextOf(request.raw), parts),
		handler: (request, reply) => handler.serve({ context: contextOf(request.raw), reply }),
	};
}

function addCustom(route: CustomRoute, app: FastifyInstance, parts: HandlerParts): void {
	const handler = new CustomRouteHandler(route, parts);
	const { method, path, bodyBytes } = route;
	addRoute(app, {
		method: method === 'GET' ? ['GET', 'HEAD'] : method,
		url: routerPath(path),
		onRequest: (request) => {
			const context = contextOf(request.raw);
			context.route = path;
			context.bodyBytes = bodyBytes;
			return admit(route, context, parts);
		},
		handler: (request, reply) => handler.serve(contextOf(request.raw), request, reply),
	});
}

async function admit(
	reachable: Reachable,
	context: RequestContext,
	parts: HandlerParts,
): Promise<void> {
	const ambiguity = ambiguityOf(context.request.url ?? '');
	if (ambiguity !== undefined) malformed(ambiguity);
	context.reachable = reachable;
	context.admission = await parts.pipeline.admit(reachable, context.gatewayRequest());
}

function addRoute(app: FastifyInstance, route: RouteDefinition): void {
	try {
		app.route(route);
	} catch (cause) {
		if ((cause as { code?: unknown }).code !== 'FST_ERR_DUPLICATED_ROUTE') throw cause;
		throwInvalidOptions(`the route ${route.url} is already in use`, cause);
	}
}
