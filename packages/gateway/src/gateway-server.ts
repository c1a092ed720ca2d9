import type { IncomingMessage, Server, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import { hasBody, isHandshake, malformedHead, nodeHttp } from '@flotilla/http';
import type { Forwarder } from '@flotilla/http/proxy';
import { FlotillaError } from 'flotilla';
import { ProcessAdmission } from 'flotilla/internal';
import type { Fleet } from 'flotilla/run';
import { GatewayBudgets } from './budgets/gateway-budgets.ts';
import { Connections } from './connections.ts';
import type { Incoming, Outgoing } from './exchange.ts';
import { GatewayRouter, type RouterRules } from './gateway-router.ts';
import type { GatewayTls } from './gateway-tls.ts';
import type { GrpcHandler } from './grpc/grpc-handler.ts';
import type { LastingParts } from './handler-parts.ts';
import type { RequestStream } from './http2/request-stream.ts';
import { withLastResponse } from './last-response.ts';
import { fixedLimits, type GatewayLimits } from './limits.ts';
import type { GatewayListener } from './listener.ts';
import { OperationPipeline } from './pipeline/operation-pipeline.ts';
import { rejectConnection } from './rejected-connection.ts';
import { RequestBodies } from './request-bodies.ts';
import {
	type AnyContext,
	HttpRequest,
	RequestContext,
	RequestDuration,
} from './request-context.ts';
import { JsonResponses } from './responses/json-responses.ts';
import { respondWithProblem } from './responses/problem-response.ts';

export interface ServerOptions {
	readonly fleet: Fleet;
	readonly limits: GatewayLimits;
	readonly tls: GatewayTls | undefined;
	readonly isMounted: boolean;
	/** Makes the handler of gRPC; absent when it is not served. */
	readonly grpc: ((parts: LastingParts) => GrpcHandler) | undefined;
}

/**
 * The HTTP server of a gateway: checks the head of each request, measures it, and hands it to the router of the current
 * configuration. It does not listen; connections are handed to it.
 */
export class GatewayServer {
	readonly connections: Connections;
	readonly #options: ServerOptions;
	readonly #parts: LastingParts;
	readonly #server: Server;
	readonly #duration: RequestDuration;
	readonly #grpc: GrpcHandler | undefined;
	#router: GatewayRouter;
	#forwarder: Forwarder | undefined;
	#closing = false;

	/** @throws {FlotillaError} What `GatewayRouter` throws. */
	constructor(options: ServerOptions, rules: RouterRules) {
		this.#options = options;
		const { fleet, limits } = options;
		this.#duration = new RequestDuration(fleet);
		const admission = fleet.admission ?? new ProcessAdmission(fleet);
		this.#parts = {
			fleet,
			limits,
			pipeline: new OperationPipeline({ ...options, ...rules, admission }),
			bodies: new RequestBodies(limits.bodiesBytes),
			budgets: new GatewayBudgets(limits),
			responses: new JsonResponses(),
			loadForwarder: async () => {
				const { openForwarder } = await import('./proxy/open-forwarder.ts');
				this.#forwarder ??= openForwarder(fleet, limits);
				return this.#forwarder;
			},
			isMounted: options.isMounted,
			isClosing: () => this.#closing,
		};
		this.#router = new GatewayRouter({ ...rules, ...this.#parts });
		this.#grpc = options.grpc?.(this.#parts);
		this.#server = this.#createServer();
		this.connections = new Connections(this.#server, {
			...options,
			admission,
			addressOf: (socket) => this.#router.options.addresses.ofConnection(socket),
			takeStream: (request) => this.#takeGrpc(request),
		});
	}

	/** Prepares the server for connections. */
	async start(): Promise<void> {
		await this.#router.start(this.#grpc);
		// node:http enforces its time limits only after this event.
		this.#server.emit('listening');
	}

	/** Serves new requests by other rules. If it rejects, nothing has changed. */
	async replace(rules: RouterRules): Promise<void> {
		const router = new GatewayRouter({ ...rules, ...this.#parts });
		await router.start(this.#grpc);
		this.#router = router;
		this.#parts.pipeline.replace(rules);
	}

	/** Reports that the gateway is not ready, serves the connections that it has, and closes. */
	async close(listener: GatewayListener): Promise<void> {
		this.#closing = true;
		this.connections.beginDraining();
		this.#grpc?.health.beginClosing();
		await this.connections.acceptWaiting();
		await listener.close();
		this.#parts.pipeline.endStreams();
		await this.connections.drain(this.#options.limits.drainMs);
		await this.#release();
	}

	/** Like `close`, for a gateway whose connections belong to another server. */
	async closeMounted(): Promise<void> {
		this.#closing = true;
		this.connections.beginDraining();
		this.#parts.pipeline.endStreams();
		await this.connections.drainRequests(this.#options.limits.drainMs);
		await this.#release();
	}

	/** @param preflighted The method for which a preflight asks. */
	handles(method: string, url: string, preflighted: string | undefined): boolean {
		const isPreflight = method === 'OPTIONS' && this.#router.options.crossOrigin !== undefined;
		return this.#router.has(isPreflight ? (preflighted ?? method) : method, url);
	}

	/** Serves a request that another server has parsed. */
	receiveMounted(request: IncomingMessage, response: ServerResponse): void {
		if (request.httpVersionMajor === 2 && 'stream' in request) {
			const remedy = 'In a server of node:http2, use `fetch` of the handler.';
			this.#options.fleet.telemetry.log('error', 'the listener of a gateway takes only HTTP/1.1', {
				remedy,
			});
			response.writeHead(505).end();
			return;
		}
		// The client may have left during the middleware of the host. No event would end the request.
		if (response.destroyed) return;
		const wasRead = request.readableDidRead || (request.readableEnded && hasBody(request));
		const mistake = wasRead
			? new TypeError(
					'The body of the request has been read already. Mount the gateway before body parsers such as express.json().',
				)
			: undefined;
		this.#receive(request as HttpRequest, response, mistake);
	}

	/** Serves a connection within this process, which counts towards no limit of connections. */
	acceptInMemory(socket: Duplex): void {
		this.#server.emit('connection', socket);
	}

	async #release(): Promise<void> {
		await this.#forwarder?.[Symbol.asyncDispose]();
		await this.#router.options.rates.close();
		this.#options.tls?.close();
		// Stops the checks of time limits. The server itself was not listening.
		this.#server.close(() => {});
	}

	#createServer(): Server {
		const { fleet, limits } = this.#options;
		const server = nodeHttp.createServer(
			{
				IncomingMessage: HttpRequest,
				maxHeaderSize: limits.headerBytes,
				headersTimeout: limits.headersTimeoutMs,
				requestTimeout: limits.requestTimeoutMs,
				keepAliveTimeout: limits.keepAliveTimeoutMs,
				connectionsCheckingInterval: Math.min(1_000, Math.ceil(limits.headersTimeoutMs / 4)),
				// The gateway rejects such requests itself, with a problem document.
				requireHostHeader: false,
				// Other offers to upgrade are ignored, as RFC 9110 allows.
				shouldUpgradeCallback: isHandshake,
			},
			(request, response) => this.#receive(request, response),
		);
		server.on('checkContinue', (request: HttpRequest, response: ServerResponse) => {
			const ofRoutes = this.#router.options.routes.map((route) => route.bodyBytes ?? 0);
			const bodyBytes = Math.max(limits.bodyBytes, ...ofRoutes);
			// Reject a large body before the client sends it.
			request.awaitsContinue = Number(request.headers['content-length']) > bodyBytes;
			if (!request.awaitsContinue) response.writeContinue();
			this.#receive(request, response);
		});
		server.on('checkExpectation', (request: HttpRequest, response: ServerResponse) => {
			const message = 'The Expect header may only contain 100-continue.';
			const error = new FlotillaError('FLOTILLA_EXPECTATION_FAILED', message);
			this.#receive(request, response, error);
		});
		server.on('clientError', (error, socket) =>
			rejectConnection(this.#router.options, error, socket as Socket),
		);
		server.on('connect', (request: HttpRequest) => this.#rejectTunnel(request));
		server.on('upgrade', (request: HttpRequest, socket, early) => {
			socket.unshift(early);
			request.mayUpgrade = true;
			withLastResponse(request, fleet.host.clock, (response) => this.#receive(request, response));
		});
		// The size of the headers is limited instead: a maximum count would drop some silently.
		server.maxHeadersCount = 0;
		return server;
	}

	/** @param rejection The response to a request that is not malformed. Default: that of its route. */
	#receive(request: HttpRequest, response: ServerResponse, rejection?: Error): void {
		if (response.socket === null) {
			this.connections.queue(response, () => this.#receive(request, response, rejection));
			return;
		}
		const context = this.#begin(request, response);
		// The request of another server may have its own member of this name.
		if (request instanceof HttpRequest) request.context = context;
		response.on('close', () => {
			if (!request.complete && response.writableFinished) this.#dropBody(request);
			this.#end(context);
		});
		const malformed = malformedHead(request);
		if (malformed === undefined) {
			if (rejection !== undefined) respondWithProblem(context, rejection);
			else if (this.#closing && this.#options.isMounted)
				respondWithProblem(
					context,
					new FlotillaError('FLOTILLA_UNAVAILABLE', 'The gateway has closed.'),
				);
			else void this.#router.serve(context);
			return;
		}
		// The rest of this connection cannot be trusted either.
		response.setHeader('connection', 'close');
		respondWithProblem(context, new FlotillaError('FLOTILLA_REQUEST_MALFORMED', malformed));
	}

	/** Serves an HTTP/2 stream if it is a gRPC call. Leaves a malformed head to `#receive`, which rejects it. */
	#takeGrpc(request: RequestStream): boolean {
		const grpc = this.#grpc;
		const exchange = grpc?.exchangeOf(request);
		if (!grpc || !exchange || malformedHead(exchange) !== undefined) return false;
		const context = this.#begin(exchange, exchange);
		exchange.on('close', () => this.#end(context));
		void grpc.serve(context);
		return true;
	}

	#begin<In extends Incoming, Out extends Outgoing>(
		request: In,
		response: Out,
	): RequestContext<In, Out> {
		const context = new RequestContext(request, response, this.#router.options);
		this.connections.began(response);
		return context;
	}

	#end(context: AnyContext): void {
		context.ended(this.#options.fleet, this.#duration);
		this.connections.ended(context.response);
	}

	#rejectTunnel(request: HttpRequest): void {
		const allow = this.#router.allowed.all;
		const message = `This server is not a proxy and does not support CONNECT, only ${allow}.`;
		const error = new FlotillaError('FLOTILLA_METHOD_NOT_ALLOWED', message, { details: { allow } });
		withLastResponse(request, this.#options.fleet.host.clock, (response) =>
			this.#receive(request, response, error),
		);
	}

	/**
	 * Reads and drops the rest of a rejected body for a while. Closing a connection with unread bytes resets
	 * it, and the client might never see the response.
	 */
	#dropBody(request: IncomingMessage): void {
		request.resume();
		const timer = this.#options.fleet.host.clock.setTimer(fixedLimits.rejectedBodyMs, () => {
			if (!request.complete) request.socket.destroy();
		});
		request.once('close', () => timer.cancel());
	}
}
