import { malformed } from '@flotilla/http';
import { FlotillaError } from 'flotilla';
import { isAdmissionRejection } from 'flotilla/internal';
import type { Verifier } from './credentials/verifier.ts';
import { rejectPathsBelow, splitOrganization } from './credentials/verifier-request.ts';
import { addGatewayRoutes, type GatewayRoute } from './gateway-routes.ts';
import type { GrpcHandler } from './grpc/grpc-handler.ts';
import type { HandlerParts, HandlerRules, LastingParts } from './handler-parts.ts';
import { OperationHandler } from './operation-handler.ts';
import { type ApiTitles, addOwnRoutes, graphqlPath, mcpPath, ownPaths } from './own-routes.ts';
import type { LoadedPages } from './pages/page-directory.ts';
import { PageRoutes, servePage } from './pages/page-routes.ts';
import type { Rates } from './rates/rates.ts';
import { throwInvalidOptions } from './rejections.ts';
import type { RequestContext } from './request-context.ts';
import { respondWithProblem } from './responses/problem-response.ts';
import { ShedRequests } from './responses/shed-requests.ts';
import { RouteTable, type Serve } from './route-table.ts';
import { serveVersions } from './route-versions.ts';
import { AllowedMethods, type Endpoint, endpointsOf, type Route } from './routes.ts';
import { MeantRoutes, rejectShadowedCommands } from './shadowed-routes.ts';

/** The part of a gateway that a changed configuration replaces. */
export interface RouterRules extends HandlerRules, ApiTitles {
	readonly verify: Verifier | undefined;
	readonly pages: readonly LoadedPages[];
	readonly routes: readonly GatewayRoute[];
	readonly rates: Rates;
	/** Makes the handler of `/graphql`; absent when it is not served. */
	readonly graphql: ((parts: LastingParts) => Serve) | undefined;
	/** Makes the handler of `/mcp`; absent when it is not served. */
	readonly mcp: ((parts: HandlerParts & ApiTitles) => Serve) | undefined;
}

/** The routes of one configuration. It owns nothing that needs closing, so a replaced one just finishes its requests. */
export class GatewayRouter {
	readonly options: RouterRules & LastingParts;
	readonly allowed: AllowedMethods;
	readonly #table: RouteTable<Serve>;
	readonly #endpoints: readonly Endpoint[];
	readonly #pages: PageRoutes;
	readonly #pathPrefix: string | undefined;
	readonly #meant = new MeantRoutes();
	readonly #shed = new ShedRequests();

	/** @throws {FlotillaError} What `endpointsOf` and `PageRoutes` throw. */
	constructor(options: RouterRules & LastingParts) {
		this.options = options;
		const { fleet, limits } = options;
		this.#endpoints = endpointsOf(fleet.contracts);
		this.#pathPrefix = options.verify?.organizations?.pathPrefix;
		// A second path to each route would pass the middleware with which the host guards the first.
		if (options.isMounted && this.#pathPrefix !== undefined)
			throwInvalidOptions('a mounted gateway cannot have the pathPrefix of organizations()');
		rejectPathsBelow(this.#pathPrefix, [
			...this.#endpoints.map(({ path }) => path),
			...options.routes.map((route) => (route.type === 'proxy' ? route.address : route.path)),
		]);
		const allowedOf = (endpoints: readonly Endpoint[]): AllowedMethods => {
			const allowed = new AllowedMethods(endpoints, ownPaths);
			if (options.graphql !== undefined) allowed.addPaths([graphqlPath], 'GET', 'POST');
			if (options.mcp !== undefined) allowed.addPaths([mcpPath], 'POST');
			return allowed;
		};
		this.allowed = allowedOf(this.#endpoints);
		// A route such as `/{name}` would leave no path for pages, so they come before it.
		const taken = allowedOf(this.#endpoints.filter(({ path }) => !path.startsWith('/{')));
		const prefixes = fleet.contracts.flatMap(({ definition }) => definition.http?.prefix || []);
		this.#pages = new PageRoutes(options.pages, taken, prefixes);
		this.allowed.addPaths(this.#pages.paths);
		this.#table = new RouteTable(limits.headerBytes);
	}

	/** Prepares the router for requests. */
	async start(grpc: GrpcHandler | undefined): Promise<void> {
		const { options } = this;
		const table = this.#table;
		const files =
			options.fleet.files &&
			(await (await import('./files/file-routes.ts')).FileRoutes.load(options, this.#endpoints));
		files?.addTo(table, this.allowed);
		const serverOf = (route: Route): Serve => {
			const handler = new OperationHandler(route, options, route.operation.files && files);
			return handler.serve.bind(handler);
		};
		for (const endpoint of this.#endpoints) {
			const serve = serveVersions(endpoint.routes, serverOf);
			table.add([endpoint.method], endpoint.path, serve);
			this.#meant.add(endpoint, serve);
		}
		for (const path of grpc?.paths ?? []) {
			table.add(['POST'], path, (context) => grpc?.serveWeb(path, context));
			this.allowed.addPaths([path], 'POST');
		}
		const graphql = options.graphql?.(options);
		if (graphql !== undefined) table.add(['GET', 'POST'], graphqlPath, graphql);
		if (options.mcp !== undefined) table.add(['POST'], mcpPath, options.mcp(options));
		addOwnRoutes(table, options, graphql !== undefined);
		this.#pages.addTo(table);
		await addGatewayRoutes(table, this.allowed, options);
		await rejectShadowedCommands(this.#endpoints, options.routes);
	}

	/** Whether a request has a route. One whose path cannot be decoded has none. */
	has(method: string, url: string): boolean {
		try {
			return this.#table.find(method, url) !== undefined;
		} catch {
			return false;
		}
	}

	/** Responds to a request. Never rejects. */
	async serve(context: RequestContext): Promise<void> {
		const named = splitOrganization(context.request.url ?? '', this.#pathPrefix);
		if (named !== undefined) [context.organizationInPath, context.request.url] = named;
		const { method = '', url = '' } = context.request;
		try {
			// Otherwise a request could pass the middleware with which the host guards a path.
			if (this.options.isMounted && this.#table.isRespelled(method, url)) {
				malformed('The path is ambiguous: it is not spelled like its route.');
			}
			const found = this.#table.find(method, url);
			if (found !== undefined)
				this.#meant.check(method, context.request.headers.accept, found.target);
			await (found === undefined
				? this.#serveUnknown(context)
				: found.target(context, found.fields));
		} catch (error) {
			if (isAdmissionRejection(error)) this.#shed.add(context, error);
			else respondWithProblem(context, error);
		}
	}

	async #serveUnknown(context: RequestContext): Promise<void> {
		const fallback = this.#pages.fallbackFor(context);
		if (fallback !== undefined) return servePage(fallback, context);
		const { request } = context;
		const allow = this.allowed.of(request.url ?? '');
		if (allow === undefined) {
			throw new FlotillaError('FLOTILLA_ROUTE_UNKNOWN', 'No resource has this path.');
		}
		if (request.method !== 'OPTIONS') {
			const message = `This path does not support ${request.method}, only ${allow}.`;
			throw new FlotillaError('FLOTILLA_METHOD_NOT_ALLOWED', message, { details: { allow } });
		}
		context.respond(204, { allow, ...this.options.crossOrigin?.preflightHeaders(request, allow) });
	}
}
