import type { IncomingMessage } from 'node:http';
import { Readable } from 'node:stream';
import { tooLarge } from '@flotilla/http';
import type { FastifyReply } from 'fastify';
import { isFlotillaError } from 'flotilla';
import { refuseForged } from '../cross-origin.ts';
import type { HandlerParts } from '../handler-parts.ts';
import { holdEvents, holdResponse } from '../held-response.ts';
import { fixedLimits } from '../limits.ts';
import { cookieNames } from '../operation-cookie.ts';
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

/** One try of a request. */
interface Try {
	readonly origin: string;
	readonly timeoutMs: number;
	readonly connectMs: number | undefined;
	/** The body, if all of it has arrived. */
	readonly wholeBody: Buffer | undefined;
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
		const endMs = this.#parts.fleet.host.clock.monotonicMs() + this.#route.timeoutMs;
		const forwarded = this.#requestOf(exchange.context);
		await this.#parts.upstreams.afterReads();
		if (forwarded.upgrade !== null) await this.#admitWebSocket(exchange.context);
		await this.#tryTargets(forwarded, exchange, endMs);
	}

	/** Tries one target after another while nothing has been sent. Only a read is sent a second time. */
	async #tryTargets(forwarded: ForwardedRequest, exchange: Exchange, endMs: number): Promise<void> {
		const { request } = exchange.context;
		const { upstreams, fleet } = this.#parts;
		const wholeBody = takeWholeBody(request);
		const isComplete = wholeBody !== undefined || !hasBody(request);
		if (isComplete && forwarded.upgrade === null) this.#mirror?.copy(forwarded, wholeBody);
		let mayRepeat = isComplete && (request.method === 'GET' || request.method === 'HEAD');
		let untried = this.#turns.origins;
		for (;;) {
			const origin = upstreams.choose(this.#turns, untried);
			untried = untried.filter((other) => other !== origin);
			const timeoutMs = Math.max(1, Math.ceil(endMs - fleet.host.clock.monotonicMs()));
			const connectMs =
				untried.length > 0 ? Math.min(fixedLimits.proxyConnectMs, timeoutMs / 2) : undefined;
			try {
				return await this.#forward(forwarded, exchange, {
					origin,
					timeoutMs,
					connectMs,
					wholeBody,
				});
			} catch (error) {
				const isOfTarget =
					isFlotillaError(error, 'FLOTILLA_UPSTREAM_FAILED') ||
					isFlotillaError(error, 'FLOTILLA_OVERLOADED');
				if (!isOfTarget) throw error;
				if (error.effect !== 'none') {
					if (!mayRepeat) throw error;
					mayRepeat = false;
					// The last target may just have closed an idle connection.
					if (untried.length === 0 && !upstreams.waiting.isFull(origin)) untried = [origin];
				}
				if (untried.length === 0) throw error;
			}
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
		{ origin, timeoutMs, connectMs, wholeBody }: Try,
	): Promise<void> {
		const { fleet, limits, upstreams } = this.#parts;
		const forwarding = new Forwarding({
			origin,
			timeoutMs,
			connectMs,
			context,
			clock: fleet.host.clock,
			limits,
			upstreams,
			respond: (status, headers) => {
				const locationOf = (location: string): string => this.#locationOf(location, origin);
				const passed = responseHeaders(headers, context.headers, locationOf);
				passed['set-cookie'] &&= foreignCookies([passed['set-cookie']].flat(), this.#ownCookies);
				if (context.admission?.principal !== undefined) {
					// The service varies by X-Forwarded-User or -Tenant, which no cache in front of the gateway sees.
					passed.vary = [passed.vary ?? [], 'authorization', 'x-api-key'].flat().join(', ');
				}
				context.response.writeHead(status, passed);
				// An earlier try may have left the reason of its failure.
				context.hiddenCause = undefined;
				// If a header is invalid, the reply still has to tell it.
				reply.hijack();
				holdEvents(headers['content-type'], context, this.#parts.pipeline);
			},
		});
		const body = wholeBody ?? this.#streamedBody(context, forwarding, forwarded);
		const { method, path, headers, upgrade } = forwarded;
		upstreams.agent.dispatch({ method, path, headers, upgrade, origin, body }, forwarding);
		return forwarding.begun;
	}

	#streamedBody({ request }: RequestContext, forwarding: Forwarding, forwarded: ForwardedRequest) {
		if (!hasBody(request)) return null;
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

/** Reads a body that has arrived completely, and so needs no stream. */
function takeWholeBody(request: IncomingMessage): Buffer | undefined {
	const { readableLength, headers } = request;
	if (readableLength === 0 || readableLength !== Number(headers['content-length']))
		return undefined;
	const whole: Buffer = request.read(readableLength);
	request.resume();
	return whole;
}

/** A path without as many segments as the prefix has. The path may have encoded characters that the prefix has not. */
function withoutSegments(url: string, prefix: string): string {
	const segments = url.split('/');
	return `/${segments.slice(prefix.split('/').length).join('/')}`;
}
