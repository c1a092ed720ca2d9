import { createServer, type IncomingMessage, type Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import Fastify, { type FastifyInstance, type FastifyReply, type FastifyRequest } from 'fastify';
import { FlotillaError, isFlotillaError } from 'flotilla';
import type { ClientAddresses } from './client-address.ts';
import { Connections } from './connections.ts';
import { bearerTokenOf } from './credentials/credentials.ts';
import type { Verifier } from './credentials/verifier.ts';
import type { CrossOrigin } from './cross-origin.ts';
import { type EdgeRoute, EdgeRoutes } from './edge-routes.ts';
import type { EdgeTls } from './edge-tls.ts';
import type { GraphqlHandler } from './graphql/graphql-handler.ts';
import type { GrpcHandler, GrpcParts } from './grpc/grpc-handler.ts';
import { fixedLimits, type GatewayLimits } from './limits.ts';
import { OperationHandler } from './operation-handler.ts';
import { addOwnRoutes, graphqlPath, type OwnRoutesOptions, ownPaths } from './own-routes.ts';
import type { LoadedPages } from './pages/page-folder.ts';
import { PageRoutes, serve } from './pages/page-routes.ts';
import { OperationPipeline } from './pipeline/operation-pipeline.ts';
import { isBug, type Problem, problemHeaders, problemOf } from './problem.ts';
import type { Rates } from './rates/rates.ts';
import { refuseConnection } from './refused-connection.ts';
import { RequestBodies } from './request-bodies.ts';
import { contextOf, HttpRequest, RequestContext, RequestDuration } from './request-context.ts';
import { malformedHead } from './request-head.ts';
import { AllowedMethods, type Route, routerPath, routesOf } from './routes.ts';

export interface EdgeOptions extends Omit<OwnRoutesOptions, 'servesGraphql' | 'isClosing'> {
	readonly limits: GatewayLimits;
	readonly verify: Verifier | undefined;
	readonly pages: readonly LoadedPages[];
	readonly crossOrigin: CrossOrigin | undefined;
	readonly routes: readonly EdgeRoute[];
	readonly addresses: ClientAddresses;
	readonly rates: Rates;
	readonly tls: EdgeTls | undefined;
	/** Makes the handler of gRPC; absent when it is not served. */
	readonly grpc: ((parts: Omit<GrpcParts, 'lock'>) => GrpcHandler) | undefined;
	/** Makes the handler of `/graphql`; absent when it is not served. */
	readonly graphql: ((pipeline: OperationPipeline) => GraphqlHandler) | undefined;
}

/**
 * The HTTP server of a gateway: routes, errors and telemetry. It does not listen; connections are handed
 * to it.
 *
 * Fastify finds routes and reads bodies. Requests that it accepts too easily, or refuses in its own
 * words, are handled before or after it.
 */
export class EdgeServer {
	readonly connections: Connections;
	readonly pipeline: OperationPipeline;
	readonly #options: EdgeOptions;
	readonly #app: FastifyInstance;
	readonly #server: Server;
	readonly #routes: readonly Route[];
	readonly #allowed: AllowedMethods;
	readonly #pages: PageRoutes;
	readonly #edgeRoutes: EdgeRoutes;
	readonly #duration: RequestDuration;
	readonly #bodies: RequestBodies;
	readonly #grpc: GrpcHandler | undefined;
	#closing = false;

	/** @throws {FlotillaError} What `routesOf` and `PageRoutes` throw. */
	constructor(options: EdgeOptions) {
		this.#options = options;
		const { fleet, limits } = options;
		this.#routes = routesOf(fleet.contracts);
		this.#allowed = new AllowedMethods(this.#routes, ownPaths);
		if (options.graphql !== undefined) this.#allowed.addPaths([graphqlPath], 'GET', 'POST');
		this.#pages = new PageRoutes(options.pages, this.#allowed);
		this.#allowed.addPaths(this.#pages.paths);
		this.#duration = new RequestDuration(fleet);
		this.pipeline = new OperationPipeline(options);
		this.#bodies = new RequestBodies(limits.bodiesBytes);
		this.#grpc = options.grpc?.({
			...{ fleet, limits, pipeline: this.pipeline, bodies: this.#bodies },
			problemOf: (error, context) => this.#problemOf(error, context),
		});
		this.#edgeRoutes = new EdgeRoutes(options.routes, { ...options, pipeline: this.pipeline });
		let server: Server | undefined;
		this.#app = Fastify({
			serverFactory: (handle) => {
				server = this.#createServer(handle);
				return server;
			},
			exposeHeadRoutes: false,
			return503OnClosing: false,
			routerOptions: {
				maxParamLength: limits.headerBytes,
				// Queries are parsed later and more strictly, once the operation is known.
				querystringParser: () => ({}),
			},
			clientErrorHandler: (error, socket) => refuseConnection(fleet, error, socket),
			frameworkErrors: (error, request, reply) =>
				this.#refuse(error, contextOf(request.raw), reply),
		});
		this.#server = server as unknown as Server;
		this.connections = new Connections(this.#server, options);
	}

	/** Prepares the server for connections. */
	async start(): Promise<void> {
		const app = this.#app;
		const { limits } = this.#options;
		app.removeAllContentTypeParsers();
		app.addContentTypeParser('*', (request: FastifyRequest) => {
			const { bodyBytes = limits.bodyBytes, response } = contextOf(request.raw);
			return this.#bodies.receive(request.raw, response, bodyBytes);
		});
		app.addHook('onRequest', (request, reply, done) => {
			const context = contextOf(request.raw);
			reply.headers(context.headers);
			if (request.is404) {
				const fallback = this.#pages.fallbackFor(context);
				done(fallback === undefined ? this.#refusalOfUnknown(context) : undefined);
			} else {
				context.route = request.routeOptions.url ?? '';
				done();
			}
		});
		app.setNotFoundHandler((request, reply) => {
			const fallback = this.#pages.fallbackFor(contextOf(request.raw));
			if (fallback !== undefined) return serve(fallback, request, reply);
			// Only OPTIONS requests get here.
			const allow = this.#allowed.of(request.raw.url ?? '') ?? '';
			const { crossOrigin } = this.#options;
			return reply
				.code(204)
				.header('allow', allow)
				.headers(crossOrigin?.preflightHeaders(request.raw, allow) ?? {})
				.send();
		});
		app.setErrorHandler((error, request, reply) => {
			this.#refuse(error, contextOf(request.raw), reply);
		});
		for (const route of this.#routes) this.#addRoute(route);
		addOwnRoutes(app, {
			...this.#options,
			servesGraphql: this.#options.graphql !== undefined,
			isClosing: () => this.#closing,
		});
		this.#addGraphql();
		this.#pages.addTo(app);
		await this.#edgeRoutes.addTo(app, this.#allowed);
		await app.ready();
		// node:http enforces its time limits only after this event.
		this.#server.emit('listening');
	}

	/** Reports that the gateway is not ready and that connections end, but continues to serve. */
	beginClosing(): void {
		this.#closing = true;
		this.connections.beginDraining();
		this.#grpc?.health.beginClosing();
	}

	async close(): Promise<void> {
		await this.#app.close();
		await this.#edgeRoutes.close();
		await this.#options.rates.close();
		this.#options.tls?.close();
		// Stops the checks of time limits. The server itself was not listening.
		this.#server.close(() => {});
	}

	#createServer(handle: (request: IncomingMessage, response: ServerResponse) => void): Server {
		const { limits } = this.#options;
		const ofRoutes = this.#options.routes.map((route) => route.bodyBytes ?? 0);
		const bodyBytes = Math.max(limits.bodyBytes, ...ofRoutes);
		const server = createServer(
			{
				IncomingMessage: HttpRequest,
				maxHeaderSize: limits.headerBytes,
				headersTimeout: limits.headersTimeoutMs,
				requestTimeout: limits.requestTimeoutMs,
				keepAliveTimeout: limits.keepAliveTimeoutMs,
				connectionsCheckingInterval: Math.min(1_000, Math.ceil(limits.headersTimeoutMs / 4)),
				// The gateway refuses such requests itself, with a problem document.
				requireHostHeader: false,
			},
			(request, response) => this.#receive(request, response, handle),
		);
		server.on('checkContinue', (request: HttpRequest, response: ServerResponse) => {
			// Refuse a large body before the client sends it.
			if (!(Number(request.headers['content-length']) > bodyBytes)) response.writeContinue();
			this.#receive(request, response, handle);
		});
		server.on('checkExpectation', (request: HttpRequest, response: ServerResponse) => {
			const message = 'The Expect header may only contain 100-continue.';
			const error = new FlotillaError('FLOTILLA_EXPECTATION_FAILED', message);
			this.#receive(request, response, () => this.#refuseHead(error, request));
		});
		server.on('connect', (request: HttpRequest, socket: Duplex) => {
			this.#refuseTunnel(request, socket as Socket);
		});
		// The size of the headers is limited instead: a maximum count would drop some silently.
		server.maxHeadersCount = 0;
		return server;
	}

	#receive(
		request: HttpRequest,
		response: ServerResponse,
		handle: (request: IncomingMessage, response: ServerResponse) => void,
	): void {
		const { fleet, crossOrigin } = this.#options;
		const context = new RequestContext(
			request,
			response,
			this.#options,
			crossOrigin?.headersFor(request),
		);
		request.context = context;
		this.connections.began(response);
		response.on('close', () => {
			if (!request.complete && response.writableFinished) this.#dropBody(request);
			context.ended(fleet, this.#duration);
			this.connections.ended(response);
		});
		const malformed = malformedHead(request);
		if (malformed === undefined) {
			if (this.#grpc?.takes(request)) void this.#grpc.serve(context);
			else handle(request, response);
			return;
		}
		// The rest of this connection cannot be trusted either.
		response.setHeader('connection', 'close');
		this.#refuseHead(new FlotillaError('FLOTILLA_REQUEST_MALFORMED', malformed), request);
	}

	/** Responds to requests that never reach Fastify. */
	#refuseHead(error: FlotillaError, request: HttpRequest): void {
		const context = contextOf(request);
		const problem = this.#problemOf(error, context);
		const body = JSON.stringify(problem);
		const { allow } = error.details;
		request.resume();
		context.response.writeHead(problem.status, {
			...context.headers,
			...problemAnswer,
			...(typeof allow === 'string' && { allow }),
			'content-length': Buffer.byteLength(body),
		});
		context.response.end(body);
	}

	/** Refuses CONNECT, for which node:http provides the socket but no response. */
	#refuseTunnel(request: HttpRequest, socket: Socket): void {
		const { clock } = this.#options.fleet.host;
		// node:http has removed its listeners, and an error without a listener ends the process.
		socket.on('error', () => {});
		const refuse = (): void => {
			if (!socket.writable) {
				socket.destroy();
				return;
			}
			// Responses must be in the order of their requests, and an earlier one may be in progress.
			const earlier = (socket as { _httpMessage?: ServerResponse })._httpMessage;
			if (earlier !== undefined && earlier !== null) {
				earlier.once('close', refuse);
				return;
			}
			const response = new ServerResponse(request);
			response.assignSocket(socket);
			response.setHeader('connection', 'close');
			response.on('finish', () => socket.end());
			// Give the client time to read: closing with unread bytes would reset the connection.
			const timer = clock.setTimer(fixedLimits.refusedBodyMs, () => socket.destroy());
			socket.once('close', () => timer.cancel());
			socket.resume();
			const allow = this.#allowed.all;
			const message = `This server is not a proxy and does not support CONNECT, only ${allow}.`;
			const details = { allow };
			const error = new FlotillaError('FLOTILLA_METHOD_NOT_ALLOWED', message, { details });
			this.#receive(request, response, () => this.#refuseHead(error, request));
		};
		refuse();
	}

	/**
	 * Reads and drops the rest of a refused body for a while. Closing a connection with unread bytes resets
	 * it, and the client might never see the response.
	 */
	#dropBody(request: IncomingMessage): void {
		request.resume();
		const timer = this.#options.fleet.host.clock.setTimer(fixedLimits.refusedBodyMs, () => {
			if (!request.complete) request.socket.destroy();
		});
		request.once('close', () => timer.cancel());
	}

	#addRoute(route: Route): void {
		const { http } = route;
		const handler = new OperationHandler(route, { ...this.#options, pipeline: this.pipeline });
		this.#app.route({
			method: http.method === 'GET' ? ['GET', 'HEAD'] : http.method,
			url: routerPath(http.path),
			onRequest: (request) => handler.admit(contextOf(request.raw), request),
			handler: (request, reply) => handler.serve(contextOf(request.raw), request, reply),
		});
	}

	#addGraphql(): void {
		const handler = this.#options.graphql?.(this.pipeline);
		if (handler === undefined) return;
		this.#app.route({
			method: ['GET', 'POST'],
			url: graphqlPath,
			onRequest: async (request) => handler.admit(contextOf(request.raw)),
			handler: (request, reply) => handler.serve(contextOf(request.raw), request, reply),
		});
	}

	#refusalOfUnknown({ request }: RequestContext): FlotillaError | undefined {
		const { url = '', method = '' } = request;
		const allow = this.#allowed.of(url);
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

	#refuse(thrown: unknown, context: RequestContext, reply: FastifyReply): void {
		const error = platformErrorOf(thrown);
		const problem = this.#problemOf(error, context);
		const { operation, reachable, request } = context;
		const hadToken = bearerTokenOf(request.headers.authorization) !== undefined;
		const { allow, retryAfterMs } = isFlotillaError(error) ? error.details : {};
		reply
			// Fastify would close the connection after a refused body; this server reads the body instead.
			.removeHeader('connection')
			.removeHeader('preference-applied')
			.code(problem.status)
			.headers({
				...context.headers,
				...problemAnswer,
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

	#problemOf(error: unknown, context: RequestContext): Problem {
		const problem = problemOf(error, context.id, context.operation);
		context.problemCode = problem.code;
		// The call has logged its own bugs. Log errors outside of it here.
		if (isBug(problem.status) && !isFlotillaError(error)) context.hiddenCause = error;
		return problem;
	}
}

const problemAnswer = {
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
