import type { FastifyInstance } from 'fastify';
import { FlotillaError } from 'flotilla';
import type { CustomRoute } from './custom-route.ts';
import { CustomRouteHandler } from './custom-route-handler.ts';
import { ambiguityOf } from './proxy/ambiguous-path.ts';
import type { ProxyRoute } from './proxy/proxy.ts';
import { ProxyHandler, type ProxyParts } from './proxy/proxy-handler.ts';
import type { Reachable } from './reachable.ts';
import { contextOf, type RequestContext } from './request-context.ts';
import { type AllowedMethods, routerPath } from './routes.ts';

/** A route beside those of the contracts. */
export type EdgeRoute = ProxyRoute | CustomRoute;

/** The methods that a proxy route passes on. The gateway itself answers OPTIONS. */
const proxiedMethods = ['GET', 'HEAD', 'POST', 'PUT', 'PATCH', 'DELETE'];

/** The routes of a gateway beside those of the contracts. They have the same credentials, scopes and rates. */
export class EdgeRoutes {
	readonly #routes: readonly EdgeRoute[];
	readonly #parts: ProxyParts;

	constructor(routes: readonly EdgeRoute[], parts: ProxyParts) {
		this.#routes = routes;
		this.#parts = parts;
	}

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: a route is already in use. */
	async addTo(app: FastifyInstance, allowed: AllowedMethods): Promise<void> {
		await app.register((scope, _options, done) => {
			scope.removeAllContentTypeParsers();
			// The handler streams the body.
			scope.addContentTypeParser('*', (_request, _body, parsed) => parsed(null));
			try {
				for (const route of this.#routes) {
					if (route.type === 'proxy') this.#addProxy(route, scope);
					else this.#addCustom(route, app);
				}
				done();
			} catch (error) {
				done(error as Error);
			}
		});
		for (const route of this.#routes) {
			if (route.type === 'proxy') allowed.addPaths([route.address], ...proxiedMethods);
			else allowed.addPaths([route.path], route.method);
		}
	}

	#addProxy(route: ProxyRoute, scope: FastifyInstance): void {
		const handler = new ProxyHandler(route, this.#parts);
		addRoute(scope, {
			method: proxiedMethods,
			url: route.address,
			onRequest: (request) => this.#admit(route, contextOf(request.raw)),
			handler: (request, reply) => handler.serve({ context: contextOf(request.raw), reply }),
		});
	}

	#addCustom(route: CustomRoute, app: FastifyInstance): void {
		const handler = new CustomRouteHandler(route, this.#parts);
		const { method, path, bodyBytes } = route;
		addRoute(app, {
			method: method === 'GET' ? ['GET', 'HEAD'] : method,
			url: routerPath(path),
			onRequest: (request) => {
				const context = contextOf(request.raw);
				context.route = path;
				context.bodyBytes = bodyBytes;
				return this.#admit(route, context);
			},
			handler: (request, reply) => handler.serve(contextOf(request.raw), request, reply),
		});
	}

	async #admit(reachable: Reachable, context: RequestContext): Promise<void> {
		const ambiguity = ambiguityOf(context.request.url ?? '');
		if (ambiguity !== undefined) throw new FlotillaError('FLOTILLA_REQUEST_MALFORMED', ambiguity);
		context.reachable = reachable;
		context.admission = await this.#parts.pipeline.admit(reachable, context.edgeRequest());
	}
}

function addRoute(app: FastifyInstance, route: Parameters<FastifyInstance['route']>[0]): void {
	try {
		app.route(route);
	} catch (cause) {
		if ((cause as { code?: unknown }).code !== 'FST_ERR_DUPLICATED_ROUTE') throw cause;
		const message = `The gateway refuses its options: the route ${route.url} is already in use.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message, { cause });
	}
}
