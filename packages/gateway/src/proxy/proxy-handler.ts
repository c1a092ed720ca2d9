import { Readable } from 'node:stream';
import type { FastifyReply } from 'fastify';
import { isFlotillaError } from 'flotilla';
import { refuseForged } from '../cross-origin.ts';
import type { HandlerParts } from '../handler-parts.ts';
import { holdEvents, holdResponse } from '../held-response.ts';
import { cookieNames } from '../operation-cookie.ts';
import { tooLarge } from '../request-bodies.ts';
import type { RequestContext } from '../request-context.ts';
import { hasBody } from '../request-head.ts';
import { foreignCookies, requestHeaders, responseHeaders } from './forwarded-headers.ts';
import { type ForwardedRequest, Forwarding } from './forwarding.ts';
import { Mirror } from './mirror.ts';
import type { ProxyRoute } from './proxy.ts';
import { TargetTurns } from './target-turns.ts';

/** A request that was admitted, and the reply to it. */
interface Exchange {
	readonly context: RequestContext;
	readonly reply: FastifyReply;
}

/** Passes the requests of one route on to a foreign service. */
export class ProxyHandler {
	readonly #route: ProxyRoute;
	readonly #parts: HandlerParts;
	readonly #turns: TargetTurns;
	readonly #mirror: Mirror | undefined;
	readonly #bodyBytes: number;
	readonly #ownCookies: ReadonlySet<string>;

	constructor(route: ProxyRoute, parts: HandlerParts) {
		const { mirror: origin } = route;
		this.#route = route;
		this.#parts = parts;
		this.#turns = new TargetTurns(route.to);
		this.#mirror = origin === undefined ? undefined : new Mirror({ ...parts, origin, route });
		this.#bodyBytes = route.bodyBytes ?? parts.limits.bodyBytes;
		this.#ownCookies = cookieNames(parts.fleet.contracts);
	}

	/** Passes an admitted request on. Resolves when the response begins. */
	async serve(exchange: Exchange): Promise<void> {
		const { request } = exchange.context;
		if (Number(request.headers['content-length']) > this.#bodyBytes)
			throw tooLarge(this.#bodyBytes);
		const { clock } = this.#parts.fleet.host;
		const { timeoutMs } = this.#route;
		const endMs = clock.monotonicMs() + timeoutMs;
		const forwarded = this.#requestOf(exchange.context);
		await this.#parts.upstreams.afterReads();
		if (forwarded.upgrade !== null) await this.#admitWebSocket(exchange.context);
		else if (!hasBody(request)) this.#mirror?.copy(forwarded);
		const origin = this.#turns.next();
		try {
			await this.#forward(forwarded, exchange, { origin, timeoutMs });
		} catch (error) {
			const isRead = request.method === 'GET' || request.method === 'HEAD';
			if (!isRead || !isFlotillaError(error, 'FLOTILLA_UPSTREAM_FAILED')) throw error;
			// The only target may just have closed an idle connection.
			const isStale = error.effect !== 'none' && !this.#parts.upstreams.waiting.isFull(origin);
			const other = this.#turns.otherThan(origin) ?? (isStale ? origin : undefined);
			if (other === undefined) throw error;
			const leftMs = endMs - clock.monotonicMs();
			await this.#forward(forwarded, exchange, { origin: other, timeoutMs: leftMs });
		}
	}

	async #admitWebSocket(context: RequestContext): Promise<void> {
		const { crossOrigin, pipeline } = this.#parts;
		// Browsers let every page open WebSockets, with the cookies of the user.
		refuseForged(context.request, this.#route.address, crossOrigin);
		await holdResponse(context, pipeline);
	}

	#requestOf({ request, admission, id, trace }: RequestContext): ForwardedRequest {
		const { method = '', url = '', headers } = request;
		const client = {
			from: this.#parts.addresses.clientOf(request),
			ownCookies: this.#ownCookies,
			principal: admission?.principal,
			requestId: id,
			traceparent: trace.traceparent,
		};
		return {
			method,
			path: this.#route.strip ? withoutSegments(url, this.#prefix) : url,
			headers: requestHeaders(headers, client, this.#route.headers),
			upgrade: request.mayUpgrade && this.#route.webSockets ? 'websocket' : null,
		};
	}

	#forward(
		forwarded: ForwardedRequest,
		{ context, reply }: Exchange,
		target: { readonly origin: string; readonly timeoutMs: number },
	): Promise<void> {
		const { fleet, limits, upstreams } = this.#parts;
		const { origin, timeoutMs } = target;
		const forwarding = new Forwarding({
			origin,
			timeoutMs,
			context,
			clock: fleet.host.clock,
			limits,
			upstreams,
			respond: (status, headers) => {
				const locationOf = (location: string): string => this.#locationOf(location, origin);
				const passed = responseHeaders(headers, context.headers, locationOf);
				passed['set-cookie'] &&= foreignCookies([passed['set-cookie']].flat(), this.#ownCookies);
				context.response.writeHead(status, passed);
				// If a header is invalid, the reply still has to tell it.
				reply.hijack();
				holdEvents(headers['content-type'], context, this.#parts.pipeline);
			},
		});
		const body = hasBody(context.request) ? this.#bodyOf(context, forwarding, forwarded) : null;
		const { method, path, headers, upgrade } = forwarded;
		upstreams.agent.dispatch({ method, path, headers, upgrade, origin, body }, forwarding);
		return forwarding.begun;
	}

	#bodyOf({ request }: RequestContext, forwarding: Forwarding, forwarded: ForwardedRequest) {
		// A body that is here already needs no stream.
		if (request.readableLength === Number(request.headers['content-length'])) {
			const whole: Buffer = request.read(request.readableLength);
			request.resume();
			this.#mirror?.copy(forwarded, whole);
			return whole;
		}
		const parts = forwarding.bodyOf(request, this.#bodyBytes);
		const copied = this.#mirror?.copyWith(forwarded, parts) ?? parts;
		const body = Readable.from(copied, { objectMode: false });
		// `forwarding` gets the error of a request that is under way; afterwards it does not matter.
		body.on('error', () => {});
		return body;
	}

	/** The part of the path before `/*`, such as `/erp`. */
	get #prefix(): string {
		return this.#route.address.slice(0, -'/*'.length);
	}

	/** An address that clients can reach, for one that the service gives by its own origin or path. */
	#locationOf(location: string, origin: string): string {
		const isOwn = location === origin || location.startsWith(`${origin}/`);
		// Without its origin, a path with two slashes at its start would name another host.
		const path = isOwn ? location.slice(origin.length).replace(/^[/\\\t]*/, '/') : location;
		const isPath = /^\/(?!\/)/.test(path);
		return this.#route.strip && isPath ? `${this.#prefix}${path}` : path;
	}
}

/** A path without as many segments as the prefix has. The path may have encoded characters that the prefix has not. */
function withoutSegments(url: string, prefix: string): string {
	const segments = url.split('/');
	return `/${segments.slice(prefix.split('/').length).join('/')}`;
}
