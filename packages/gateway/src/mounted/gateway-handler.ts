import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Fleet } from 'flotilla/run';
import { type Gateway, type GatewayOptions, limitsOf, openServer } from '../gateway.ts';
import { throwInvalidOptions } from '../rejections.ts';
import { fetchThrough } from './fetch-bridge.ts';
import { MemorySocket } from './memory-socket.ts';

/** The options of a gateway without its own port. */
export type GatewayHandlerOptions = Omit<GatewayOptions, 'listener' | 'port' | 'host' | 'tls'>;

/** A gateway within another server. Its functions need no `this`. Close it before its fleet. */
export interface GatewayHandler extends AsyncDisposable, Pick<Gateway, 'reconfigure'> {
	/**
	 * Serves a request of node:http or node:https, whose body nothing has read yet. With `next`, as in Express, it passes on
	 * the requests that it has no route for.
	 */
	readonly listener: (
		request: IncomingMessage,
		response: ServerResponse,
		next?: () => void,
	) => void;
	/**
	 * Serves a standard request. Aborting its signal, or cancelling the body of the response, cancels the call. An aborted
	 * request gets the status 499.
	 *
	 * @param connection.clientAddress The IP address of the peer. Without it, all clients share the limits of one address.
	 * @throws {Error} By rejecting: the body has been read already; or `close` has cut the request off, and it may have taken effect.
	 */
	readonly fetch: (
		request: Request,
		connection?: { readonly clientAddress?: string | undefined },
	) => Promise<Response>;
	/** Whether the gateway has a route for the method and the path. With `cors`, also for the preflight of such a request. */
	readonly handles: (request: Request | IncomingMessage) => boolean;
	/**
	 * Rejects new requests with 503, ends event streams, waits for the other requests, and cuts them off after `drainMs`.
	 * Call it before you wait for the host to close, which open streams would prevent.
	 */
	readonly close: () => Promise<void>;
}

/**
 * Opens a gateway that an existing server mounts, such as Express, Fastify or Hono. The host owns the port, TLS and the
 * limits of connections. gRPC over HTTP/2 and the WebSockets of proxy routes need `gateway()`; gRPC-Web and Connect work here too.
 *
 * @throws {FlotillaError} As `gateway`; `FLOTILLA_CONFIGURATION` also for options that need a port.
 * @example
 * await using handler = await gatewayHandler(fleet, { auth });
 * express().use(handler.listener).listen(3000);
 */
export async function gatewayHandler(
	fleet: Fleet,
	options: GatewayHandlerOptions = {},
): Promise<GatewayHandler> {
	rejectPortOptions(options);
	const { server, reconfigure } = await openServer(
		{ fleet, limits: limitsOf(fleet, options), isMounted: true },
		options,
	);
	const { clock } = fleet.host;
	const handles: GatewayHandler['handles'] = (request) => {
		const { method = '', url = '' } = request;
		const name = 'access-control-request-method';
		return 'socket' in request
			? server.handles(method, wholeUrlOf(request), request.headers[name])
			: server.handles(method, new URL(url).pathname, request.headers.get(name) ?? undefined);
	};
	let closed: Promise<void> | undefined;
	const close = (): Promise<void> => {
		closed ??= server.closeMounted();
		return closed;
	};
	return {
		listener(request, response, next) {
			if (next !== undefined && !handles(request)) return next();
			request.url = wholeUrlOf(request);
			clock.detach(() => server.receiveMounted(request, response));
		},
		fetch(request, { clientAddress } = {}) {
			return fetchThrough(() => {
				const [near, far] = MemorySocket.pair(clock);
				far.remoteAddress = clientAddress;
				far.encrypted = request.url.startsWith('https:');
				clock.detach(() => server.acceptInMemory(far));
				return near;
			}, request);
		},
		handles,
		async reconfigure(rules) {
			rejectPortOptions(rules);
			await reconfigure(rules);
		},
		close,
		[Symbol.asyncDispose]: close,
	};
}

interface ExpressRequest extends IncomingMessage {
	readonly baseUrl?: string;
	readonly originalUrl?: string;
}

/** Express removes the path of `app.use('/api', …)` from the URL, but routes and the OpenAPI document have whole paths. */
function wholeUrlOf({ baseUrl = '', url = '', originalUrl = '' }: ExpressRequest): string {
	if (baseUrl === '') return url;
	const whole = baseUrl + url;
	const hasAddedSlash = /^\/(?:\?|$)/.test(url) && originalUrl === baseUrl + url.slice(1);
	// Express 4 drops one of two slashes after a mount path, so that the request passes a guard of the whole path.
	const hasDroppedSlash = singleSlashes(originalUrl) === singleSlashes(whole);
	return hasAddedSlash || hasDroppedSlash ? originalUrl : whole;
}

function singleSlashes(url: string): string {
	return url.replaceAll(/\/{2,}/g, '/');
}

function rejectPortOptions(options: GatewayOptions): void {
	const needs = {
		listener: options.listener,
		port: options.port,
		host: options.host,
		tls: options.tls,
		'clientCertificates()': options.auth?.certificate,
		'a proxy route with webSockets': options.routes?.find(
			(one) => one.type === 'proxy' && one.webSockets,
		),
	};
	for (const [name, given] of Object.entries(needs)) {
		if (given !== undefined)
			throwInvalidOptions(
				`${name} needs gateway(), because a mounted gateway does not own its connections`,
			);
	}
}
