import { type Bound, type HeaderFields, hasBody, takeWholeBody, tooLarge } from '@flotilla/http';
import { type ForwardedRequest, type Forwarder, isUpstreamFailure } from '@flotilla/http/proxy';
import { FlotillaError } from 'flotilla';
import { type BySender, largestRouteBody, ofSender } from '../body-size.ts';
import type { UpstreamConnections } from '../budgets/upstream-connections.ts';
import { rejectForged } from '../cross-origin.ts';
import type { HandlerParts } from '../handler-parts.ts';
import { holdEvents, holdResponse } from '../held-response.ts';
import { cookieNames } from '../operation-cookie.ts';
import type { ProxyRoute } from '../proxy-route.ts';
import type { RequestContext } from '../request-context.ts';
import { responseHeaders } from '../response-headers.ts';
import { otherCookies, requestHeaders } from './forwarded-headers.ts';
import { innerRoutesCheck } from './inner-routes.ts';
import { nextCdnLoop } from './loops.ts';
import { Mirror } from './mirror.ts';
import { TargetTurns } from './target-turns.ts';

interface ProxyParts extends HandlerParts {
	readonly forwarder: Forwarder;
	/** All proxy routes of the gateway. */
	readonly proxies: readonly ProxyRoute[];
}

/** Forwards the requests of one route to an external service. */
export class ProxyHandler {
	readonly #route: ProxyRoute;
	readonly #parts: ProxyParts;
	readonly #turns: TargetTurns;
	readonly #upstreams: UpstreamConnections;
	readonly #mirror: Mirror | undefined;
	readonly #checkInnerRoutes: ReturnType<typeof innerRoutesCheck>;
	readonly #bodyBytes: BySender<Bound>;
	readonly #ownCookies: ReadonlySet<string>;
	/** Those, and the cookies with tokens. */
	readonly #credentialCookies: ReadonlySet<string>;
	readonly #credentialHeaders: readonly string[];

	constructor(route: ProxyRoute, parts: ProxyParts) {
		const { mirror: origin } = route;
		this.#route = route;
		this.#parts = parts;
		this.#upstreams = parts.budgets.upstreamsOf(route.address);
		this.#turns = new TargetTurns(route.to);
		this.#mirror = origin === undefined ? undefined : new Mirror({ ...parts, origin, route });
		this.#checkInnerRoutes = innerRoutesCheck(route, parts.proxies);
		this.#bodyBytes = largestRouteBody(route, parts.limits);
		this.#ownCookies = cookieNames(parts.fleet.contracts);
		this.#credentialCookies = new Set([...this.#ownCookies, ...parts.tokens.cookieNames]);
		this.#credentialHeaders = [
			...new Set(['authorization', 'x-api-key', ...parts.tokens.callerHeaderNames]),
		];
	}

	/** Passes an admitted request on. Resolves when the response begins. */
	async serve(context: RequestContext): Promise<void> {
		const { request, response } = context;
		const { forwarder, pipeline } = this.#parts;
		const mirror = this.#mirror;
		this.#checkInnerRoutes(request.url ?? '', context.admission?.principal);
		const bodyBytes = ofSender(this.#bodyBytes, context);
		if (Number(request.headers['content-length']) > bodyBytes.max) throw tooLarge(bodyBytes);
		const head = this.#requestOf(context);
		await forwarder.afterReads();
		if (head.upgrade !== null) await this.#admitWebSocket(context);
		else this.#takeConnection(context);
		const body = takeWholeBody(request);
		const isComplete = body !== undefined || !hasBody(request);
		if (isComplete && head.upgrade === null) mirror?.copy(head, body);
		try {
			await forwarder.forward({
				request,
				response,
				head,
				body,
				bodyBytes,
				tap: mirror && ((chunks) => mirror.copyWith(head, chunks)),
				origins: this.#turns.origins,
				choose: (candidates) => this.#turns.next(candidates),
				timeoutMs: this.#route.timeoutMs,
				retriesReads: true,
				responseHeaders: (headers, origin) => this.#responseHeaders(headers, origin, context),
				onResponse: (headers) => holdEvents(headers['content-type'], context, pipeline),
				onBroken: (reason) => {
					context.problemCode = 'FLOTILLA_UPSTREAM_FAILED';
					context.hiddenCause = reason;
				},
			});
		} catch (error) {
			// Only the log names the server behind the gateway.
			if (isUpstreamFailure(error)) context.hiddenCause = (error as Error).message;
			throw error;
		}
	}

	/** Charges a connection to the client until its response has ended. */
	#takeConnection(context: RequestContext): void {
		const { response } = context;
		// The client has left, and no event would come to release the connection.
		if (response.destroyed) return;
		const revoke = (): void => {
			context.problemCode = 'FLOTILLA_OVERLOADED';
			response.destroy();
		};
		const nowMs = this.#parts.fleet.host.clock.monotonicMs();
		const release = this.#upstreams.take(context.client, { revoke }, nowMs);
		if (release === undefined) {
			const message = `The requests of this client to ${this.#route.address} use up its share of limits.upstreamConnections.`;
			context.hiddenCause = message;
			throw new FlotillaError('FLOTILLA_OVERLOADED', message);
		}
		response.on('close', release);
	}

	async #admitWebSocket(context: RequestContext): Promise<void> {
		const { crossOrigin, pipeline } = this.#parts;
		// Browsers let every page open WebSockets, with the cookies of the user.
		rejectForged(context.request, this.#route.address, crossOrigin);
		await holdResponse(context, pipeline);
	}

	#requestOf(context: RequestContext): ForwardedRequest {
		const { request, admission, id, trace } = context;
		const { method = '', url = '', headers } = request;
		const client = {
			from: this.#parts.addresses.clientOf(request),
			ownCookies: admission?.principal ? this.#credentialCookies : this.#ownCookies,
			credentialHeaders: this.#credentialHeaders,
			principal: admission?.principal,
			requestId: id,
			traceparent: trace.traceparent,
		};
		const forwarded = requestHeaders(headers, client, this.#route.headers);
		forwarded['cdn-loop'] = nextCdnLoop(context, this.#route.address);
		return {
			method,
			path: this.#route.strip ? withoutSegments(url, this.#prefix) : url,
			headers: forwarded,
			upgrade: request.mayUpgrade && this.#route.webSockets ? 'websocket' : null,
		};
	}

	#responseHeaders(given: HeaderFields, origin: string, context: RequestContext): HeaderFields {
		const locationOf = (location: string): string => this.#locationOf(location, origin);
		const headers = responseHeaders(given, context.headers, locationOf);
		headers['set-cookie'] &&= otherCookies([headers['set-cookie']].flat(), this.#ownCookies);
		if (context.admission?.principal !== undefined) {
			// The service varies by X-Forwarded-User or -Tenant, which no cache in front of the gateway sees.
			const cookie = context.tokens.cookieNames.length > 0 ? 'cookie' : [];
			headers.vary = [headers.vary ?? [], this.#credentialHeaders, cookie].flat().join(', ');
		}
		return headers;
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
