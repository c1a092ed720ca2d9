import type { IncomingMessage, ServerResponse } from 'node:http';
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { FlotillaError, isFlotillaError } from 'flotilla';
import { bearerTokenOf } from './credentials/credentials.ts';
import type { Verifier } from './credentials/verifier.ts';
import { addGatewayRoutes, type GatewayRoute } from './gateway-routes.ts';
import type { GraphqlHandler } from './graphql/graphql-handler.ts';
import type { HandlerRules, LastingParts } from './handler-parts.ts';
import { OperationHandler } from './operation-handler.ts';
import { type ApiTitles, addOwnRoutes, graphqlPath, ownPaths } from './own-routes.ts';
import type { LoadedPages } from './pages/page-directory.ts';
import { PageRoutes, serve } from './pages/page-routes.ts';
import { problemHeaders } from './problem.ts';
import type { Rates } from './rates/rates.ts';
import { contextOf, type RequestContext } from './request-context.ts';
import { AllowedMethods, type Route, routerPath, routesOf } from './routes.ts';

/** The part of a gateway that a changed configuration replaces. */
export interface RouterRules extends HandlerRules, ApiTitles {
	readonly verify: Verifier | undefined;
	readonly pages: readonly LoadedPages[];
	readonly routes: readonly GatewayRoute[];
	readonly rates: Rates;
	/** Makes the handler of `/graphql`; absent when it is not served. */
	readonly graphql: ((parts: LastingParts) => GraphqlHandler) | undefined;
}

/**
 * The routes of one configuration. It owns nothing that needs closing, so a replaced one just finishes its requests.
 *
 * Fastify finds routes and reads bodies. Requests that it accepts too easily, or rejects in its own
 * format, are handled before or after it.
 */
export class GatewayRouter {
	readonly options: RouterRules & LastingParts;
	readonly allowed: AllowedMethods;
	readonly #app: FastifyInstance;
	readonly #routes: readonly Route[];
	readonly #pages: PageRoutes;

	/** @throws {FlotillaError} What `routesOf` and `PageRoutes` throw. */
	constructor(options: RouterRules & LastingParts) {
		this.options = options;
		const { fleet, limits } = options;
		this.#routes = routesOf(fleet.contracts);
		this.allowed = new AllowedMethods(this.#routes, ownPaths);
		if (options.graphql !== undefined) this.allowed.addPaths([graphqlPath], 'GET', 'POST');
		this.#pages = new PageRoutes(options.pages, this.allowed);
		this.allowed.addPaths(this.#pages.paths);
		this.#app = Fastify({
			exposeHeadRoutes: false,
			routerOptions: {
				maxParamLength: limits.headerBytes,
				// Queries are parsed later and more strictly, once the operation is known.
				querystringParser: () => ({}),
			},
			frameworkErrors: (error, request, reply) =>
				this.#reject(error, contextOf(request.raw), reply),
		});
	}

	/** Prepares the router for requests. */
	async start(): Promise<void> {
		const app = this.#app;
		const { limits, bodies } = this.options;
		app.removeAllContentTypeParsers();
		app.addContentTypeParser('*', (request: FastifyRequest) => {
			const { bodyBytes = limits.bodyBytes, response } = contextOf(request.raw);
			return bodies.receive(request.raw, response, bodyBytes);
		});
		app.addHook('onRequest', (request, reply, done) => {
			const context = contextOf(request.raw);
			reply.headers(context.headers);
			if (request.is404) {
				const fallback = this.#pages.fallbackFor(context);
				done(fallback === undefined ? this.#rejectionOfUnknown(context) : undefined);
			} else {
				context.route = request.routeOptions.url ?? '';
				done();
			}
		});
		app.setNotFoundHandler((request, reply) => {
			const fallback = this.#pages.fallbackFor(contextOf(request.raw));
			if (fallback !== undefined) return serve(fallback, request, reply);
			// Only OPTIONS requests get here.
			const allow = this.allowed.of(request.raw.url ?? '') ?? '';
			const { crossOrigin } = this.options;
			return reply
				.code(204)
				.header('allow', allow)
				.headers(crossOrigin?.preflightHeaders(request.raw, allow) ?? {})
				.send();
		});
		app.setErrorHandler((error, request, reply) => {
			this.#reject(error, contextOf(request.raw), reply);
		});
		for (const route of this.#routes) this.#addRoute(route);
		addOwnRoutes(app, this.options, this.options.graphql !== undefined);
		this.#addGraphql();
		this.#pages.addTo(app);
		await addGatewayRoutes(app, this.allowed, this.options);
		await app.ready();
	}

	/** Serves a request that has its context. */
	serve(request: IncomingMessage, response: ServerResponse): void {
		this.#app.routing(request, response);
	}

	#addRoute(route: Route): void {
		const { http } = route;
		const handler = new OperationHandler(route, this.options);
		this.#app.route({
			method: http.method === 'GET' ? ['GET', 'HEAD'] : http.method,
			url: routerPath(http.path),
			onRequest: (request) => handler.admit(contextOf(request.raw), request),
			handler: (request, reply) => handler.serve(contextOf(request.raw), request, reply),
		});
	}

	#addGraphql(): void {
		const handler = this.options.graphql?.(this.options);
		if (handler === undefined) return;
		this.#app.route({
			method: ['GET', 'POST'],
			url: graphqlPath,
			onRequest: async (request) => handler.admit(contextOf(request.raw)),
			handler: (request, reply) => handler.serve(contextOf(request.raw), request, reply),
		});
	}

	#rejectionOfUnknown({ request }: RequestContext): FlotillaError | undefined {
		const { url = '', method = '' } = request;
		const allow = this.allowed.of(url);
		if (allow === undefined) {
			return new FlotillaError('FLOTILLA_ROUTE_UNKNOWN', 'No resource has this path.');
		}
		if (method === 'OPTIONS') return undefined;
		return new FlotillaError(
			'FLOTILLA_METHOD_NOT_ALLOWED',
			`This path does not support ${method}, only ${allow}.`,
			{ details: { allow } },
		);
	}

	#reject(thrown: unknown, context: RequestContext, reply: FastifyReply): void {
		const error = platformErrorOf(thrown);
		const problem = context.recordProblem(error);
		const { operation, reachable, request } = context;
		const hadToken = bearerTokenOf(request.headers.authorization) !== undefined;
		const { allow, retryAfterMs } = isFlotillaError(error) ? error.details : {};
		reply
			// Fastify would close the connection after a rejected body; this server reads the body instead.
			.removeHeader('connection')
			.removeHeader('preference-applied')
			.code(problem.status)
			.headers({
				...context.headers,
				...problemResponse,
				...problemHeaders(problem, operation ?? reachable, hadToken),
			});
		if (context.isReplay) reply.header('idempotency-replayed', 'true');
		if (typeof allow === 'string') reply.header('allow', allow);
		if (typeof retryAfterMs === 'number') {
			reply.header('retry-after', String(Math.ceil(retryAfterMs / 1_000)));
		}
		// Send bytes: for text, Fastify would add a charset, which this media type does not have.
		reply.send(Buffer.from(JSON.stringify(problem)));
	}
}

export const problemResponse = {
	'content-type': 'application/problem+json',
	'cache-control': 'no-store',
} as const;

/** Converts Fastify's errors to errors of the platform. */
function platformErrorOf(thrown: unknown): unknown {
	const { code, statusCode } = (thrown ?? {}) as { code?: unknown; statusCode?: unknown };
	if (isFlotillaError(thrown) || typeof code !== 'string') return thrown;
	switch (code) {
		case 'FST_ERR_CTP_INVALID_MEDIA_TYPE':
			return new FlotillaError('FLOTILLA_CONTENT_TYPE_UNSUPPORTED', 'The Content-Type is invalid.');
		case 'FST_ERR_BAD_URL':
			return new FlotillaError('FLOTILLA_REQUEST_MALFORMED', 'The path has bad percent-encoding.');
		default:
			if (!code.startsWith('FST_') && code !== 'ECONNRESET') return thrown;
			if (typeof statusCode !== 'number' || statusCode >= 500) return thrown;
			return new FlotillaError(
				'FLOTILLA_REQUEST_MALFORMED',
				'The request is incomplete or malformed.',
			);
	}
}
