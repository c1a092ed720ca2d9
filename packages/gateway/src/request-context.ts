import type { ServerResponse } from 'node:http';
import type { TLSSocket } from 'node:tls';
import { type Client, nodeHttp } from '@flotilla/http';
import { type Effect, FlotillaError, isFlotillaError, type Principal } from 'flotilla';
import {
	Cancellation,
	isAdmissionRejection,
	type Operation,
	type SpanShape,
	TraceContext,
} from 'flotilla/internal';
import type { Fleet } from 'flotilla/run';
import { clientOf } from './budgets/client.ts';
import type { GatewayBudgets } from './budgets/gateway-budgets.ts';
import type { ClientAddresses } from './client-address.ts';
import { consistencyOf, sessionOf } from './consistency-headers.ts';
import { Credentials } from './credentials/credentials.ts';
import type { TokenSources } from './credentials/token-sources.ts';
import { type CrossOrigin, isFromOwnPage } from './cross-origin.ts';
import type { Incoming, Outgoing } from './exchange.ts';
import { fixedLimits } from './limits.ts';
import type { Attempt } from './pipeline/attempts.ts';
import type { Admission, GatewayRequest, RequestRecord } from './pipeline/operation-pipeline.ts';
import { isBug, type Problem, problemOf } from './problem.ts';
import { rateHeaders, type UsedRates } from './rates/rates.ts';
import type { Reachable } from './reachable.ts';
import { takenRequestId } from './request-head.ts';
import type { ErrorFormatter } from './responses/error-format.ts';
import { noRoomForResponse, UnsentBytes } from './responses/unsent-bytes.ts';

/** The headers of a response, by their names in lower case. */
export type ResponseHeaders = Record<string, string>;

/** A request with its context. A field costs the garbage collector less than a `WeakMap`. */
export class HttpRequest extends nodeHttp.IncomingMessage {
	context: RequestContext | undefined = undefined;
	/** Whether node:http has handed the connection over, so that it can become a WebSocket. */
	mayUpgrade = false;
	/** Whether `UploadBody` limits the time of its body, instead of `requestTimeoutMs`. */
	isUploading = false;
	/** Whether its client holds back a large body until it gets `100 Continue`. */
	awaitsContinue = false;
}

interface ContextParts {
	readonly fleet: Fleet;
	readonly budgets: GatewayBudgets;
	readonly addresses: ClientAddresses;
	readonly tokens: TokenSources;
	readonly errors: ErrorFormatter;
	readonly crossOrigin: CrossOrigin | undefined;
}

/** The context of one request and its response, from the first header to the last byte. */
export class RequestContext<
	In extends Incoming = HttpRequest,
	Out extends Outgoing = ServerResponse,
> implements RequestRecord
{
	readonly request: In;
	readonly response: Out;
	/** The id of the request in responses and logs. */
	readonly id: string;
	/** The span of the gateway, which is the parent of all spans of the request. */
	readonly trace: TraceContext;
	/** Cancelled when the client disconnects before its response is complete. */
	readonly gone: Cancellation = new Cancellation();
	readonly tokens: TokenSources;
	readonly errors: ErrorFormatter;
	readonly #headers: Readonly<Record<string, string>>;
	/** Set once the pipeline has admitted the request. */
	admission: Admission | undefined = undefined;
	/** The principal that the budgets charge, once its credentials are verified. */
	payer: Principal | undefined = undefined;
	/** The memory of the response. */
	readonly unsent: UnsentBytes;
	/** Whether the request is known to change nothing, whatever its method. */
	hasOnlyRead = false;
	/** The template of the path; `''` when no route matches. */
	route = '';
	operation: Operation | undefined = undefined;
	/** The segment that has named an organization, and that the URL of the request no longer has. */
	organizationInPath: string | undefined = undefined;
	/** Its route, if that is a custom or proxy route instead of an operation. */
	reachable: Reachable | undefined = undefined;
	/** The attempt to sign in that the request makes. */
	attempt: Attempt | undefined = undefined;
	/** Whether the result, or the declared error, was recorded for an earlier attempt. */
	isReplay = false;
	/** How long it has waited for turns since its last call began. */
	waitedMs = 0;
	/** The end of its current turn, on the monotonic clock. */
	turnEndMs: number = Number.NEGATIVE_INFINITY;
	/** Whether that turn lasts until its next call begins. */
	keepsTurn = false;
	/** The rates that it has used. */
	rates: UsedRates | undefined = undefined;
	/** Whether its next call has been counted for its address already. */
	isPrepaid = false;
	/** Whether a successful request is logged only at the level `debug`, such as a health probe. */
	quiet = false;
	/** The status, where `response` does not have it. */
	status: number | undefined = undefined;
	problemCode: string | undefined = undefined;
	/** The error behind a problem whose response hides it. */
	hiddenCause: unknown = undefined;
	/** Whether admission control has rejected it. */
	#isShed = false;
	readonly #startMs: number;
	readonly #address: string;
	readonly #addresses: ClientAddresses;
	readonly #crossOrigin: CrossOrigin | undefined;

	constructor(
		request: In,
		response: Out,
		{ fleet: { host }, budgets, addresses, crossOrigin, tokens, errors }: ContextParts,
	) {
		this.request = request;
		this.response = response;
		this.tokens = tokens;
		this.errors = errors;
		this.unsent = new UnsentBytes(budgets.responseBytes, this);
		this.#address = addresses.of(request);
		this.#addresses = addresses;
		this.#crossOrigin = crossOrigin;
		this.#startMs = host.clock.monotonicMs();
		const { traceparent: given, tracestate: state } = request.headers;
		const parent =
			typeof given === 'string'
				? TraceContext.parse(given, Array.isArray(state) ? state.join(',') : state)
				: undefined;
		this.trace = parent === undefined ? TraceContext.root(host.random) : parent.child(host.random);
		const traceparent = this.trace.traceparent;
		// A request without an id gets that of its trace and span.
		this.id = takenRequestId(request) ?? traceparent.slice(3, 52);
		this.#headers = {
			'x-request-id': this.id,
			traceparent,
			'x-content-type-options': 'nosniff',
			...crossOrigin?.headersFor(request),
		};
		// The middleware of a host may have set it.
		const vary = response.getHeader?.('vary');
		if (vary !== undefined)
			this.#headers = {
				...this.#headers,
				vary: [vary, this.#headers.vary ?? []].flat().join(', '),
			};
	}

	/** The headers of every response; also those of its rates, once they are counted. */
	get headers(): Readonly<Record<string, string>> {
		if (this.rates === undefined) return this.#headers;
		return { ...this.#headers, ...rateHeaders(this.rates) };
	}

	/** The names under which the budgets charge the request. */
	get client(): Client {
		return clientOf(this.#address, this.payer);
	}

	/** Whether the page of another origin may have made a browser send the request with its cookies or its certificate. */
	get mayBeForged(): boolean {
		const { request } = this;
		const trusted = this.#crossOrigin?.allowsCredentials ? this.#crossOrigin : undefined;
		// Over TLS every browser sends this header, and other clients cannot be made to send a request.
		const hasCertificate =
			request.headers['sec-fetch-site'] !== undefined &&
			(request.socket as Partial<TLSSocket> | undefined)?.authorized === true;
		const hasCredentials = hasCertificate || request.headers.cookie !== undefined;
		return hasCredentials && !isFromOwnPage(request, trusted);
	}

	/** The request as the pipeline takes it, with what its protocol adds. */
	gatewayRequest(
		more?: Pick<GatewayRequest, 'idempotencyKey' | 'timeoutMs' | 'waitMs'>,
	): GatewayRequest {
		return {
			idempotencyKey: more?.idempotencyKey,
			timeoutMs: more?.timeoutMs,
			waitMs: more?.waitMs,
			credentials: this.#credentials(more?.idempotencyKey),
			address: this.#address,
			trace: this.trace,
			gone: this.gone,
			consistency: consistencyOf(this.request),
			seen: sessionOf(this.request, this.response),
			record: this,
		};
	}

	#credentials(idempotencyKey: string | undefined): Credentials {
		const { method, headers, socket, url = '' } = this.request;
		return new Credentials({
			tokens: this.tokens,
			method,
			url,
			host: this.#addresses.hostOf(this.request),
			organizationInPath: this.organizationInPath,
			isPublic: (this.operation ?? this.reachable)?.auth === 'public',
			mayBeLink: method === 'GET' || method === 'HEAD',
			isCommand: this.operation?.kind === 'command',
			// In GraphQL the keys are not known yet.
			hasNoKey: idempotencyKey === undefined && (this.operation ?? this.reachable) !== undefined,
			apiKey: headers['x-api-key'] as string | undefined,
			socket,
			headers,
			crossOrigin: this.#crossOrigin,
			hasKeyInUrl: /[?&](?:x-)?api[-_]?key=/i.test(url),
		});
	}

	/**
	 * Writes a whole response. Every response that is not a stream leaves through here, in every protocol.
	 *
	 * @param headers As for `headerList`.
	 * @throws {FlotillaError} `FLOTILLA_OVERLOADED`: the client has no room for a result, whose request may have taken
	 *   effect. An error without room ends the connection instead.
	 */
	respond(status: number, headers: Readonly<ResponseHeaders>, body?: string | Uint8Array): void {
		const { request, response } = this;
		if (response.destroyed) return;
		const isHead = request.method === 'HEAD';
		const bytes = Buffer.byteLength(body ?? '');
		if (!this.unsent.hold(isHead ? 0 : bytes)) {
			if (status < 400) throw noRoomForResponse(this.#effect);
			response.destroy();
			return;
		}
		const list = this.headerList(headers);
		const hasContent = status !== 204 && status !== 304;
		// Without a body, the length for HEAD is unknown.
		if (hasContent && (body !== undefined || !isHead) && !response.hasTrailers) {
			list.push('content-length', String(bytes));
		}
		this.writeHead(status, list);
		response.end(hasContent && !isHead ? sentForm(body) : undefined);
	}

	/** @param list From `headerList`. */
	writeHead(status: number, list: string[]): void {
		const { response } = this;
		if (!Object.hasOwn(response, 'writeHead')) {
			response.writeHead(status, list);
			return;
		}
		// Middleware of a host has wrapped the method. That of morgan and compression misreads a list before on-headers 1.1.
		for (let at = 0; at < list.length; at += 2)
			response.setHeader(list[at] as string, list[at + 1] as string);
		response.writeHead(status, []);
	}

	/**
	 * Returns the headers of the response, names and values in turn.
	 *
	 * @param headers In addition to `this.headers`, of which they may repeat only `vary`.
	 */
	headerList(headers: Readonly<ResponseHeaders> = {}): string[] {
		const common = this.headers;
		const list: string[] = [];
		for (const name in common) {
			if (name !== 'vary' || headers.vary === undefined) list.push(name, common[name] as string);
		}
		for (const name in headers) {
			const isJoined = name === 'vary' && common.vary !== undefined;
			list.push(name, isJoined ? `${common.vary}, ${headers.vary}` : (headers[name] as string));
		}
		if (this.isReplay) list.push('idempotency-replayed', 'true');
		return list;
	}

	/** The effect of a request that has a result. */
	get #effect(): Effect {
		if (this.operation !== undefined) return this.operation.kind === 'query' ? 'none' : 'done';
		const { method } = this.request;
		return this.hasOnlyRead || method === 'GET' ? 'none' : 'unknown';
	}

	/** Converts an error for the response, and notes it for the log. */
	recordProblem(error: unknown): Problem {
		const problem = problemOf(error, this.id, this.operation);
		this.problemCode = problem.code;
		this.#isShed = isAdmissionRejection(error);
		// The call has logged its own bugs. Log errors outside of it here.
		if (isBug(problem.status) && !isFlotillaError(error)) this.hiddenCause = error;
		return problem;
	}

	/** Called when the response has ended, complete or not. */
	ended(fleet: Fleet, duration: RequestDuration): void {
		const { response, request } = this;
		this.unsent.release();
		const complete = response.writableFinished;
		if (!complete) this.gone.cancel(new FlotillaError('FLOTILLA_CANCELLED', 'The caller aborted.'));
		const endMs = fleet.host.clock.monotonicMs();
		const durationMs = endMs - this.#startMs;
		const method = knownMethods.has(request.method ?? '') ? (request.method as string) : '_OTHER';
		// An incomplete response counts as successful once its headers are sent: the client may leave a stream.
		const responded = complete || response.headersSent ? response.statusCode : 499;
		const status = this.status ?? responded;
		const outcome = this.problemCode ?? (status === 499 ? 'FLOTILLA_CANCELLED' : 'ok');
		const { durations, shape } = duration.seriesOf(method, this.route, status);
		durations.record(durationMs);
		fleet.telemetry.spans.add(
			outcome === 'ok' ? shape : { ...shape, outcome },
			this.trace,
			endMs,
			durationMs,
		);
		this.#log(fleet, method, status, durationMs, outcome);
	}

	#log(fleet: Fleet, method: string, status: number, durationMs: number, outcome: string): void {
		const isGuess = this.attempt !== undefined && outcome === 'FLOTILLA_RATE_LIMITED';
		const isWarning = (status > 500 && !this.#isShed) || isGuess;
		const level = isBug(status) ? 'error' : isWarning ? 'warn' : this.quiet ? 'debug' : 'info';
		if (!fleet.telemetry.logs(level)) return;
		const fields: Record<string, unknown> = {
			request_id: this.id,
			http_request_method: method,
			http_response_status_code: status,
			duration_ms: Math.round(durationMs * 1_000) / 1_000,
		};
		if (this.route !== '') fields.http_route = this.route;
		else {
			// Omit the query string, which may contain secrets.
			const path = (this.request.url ?? '').split('?', 1)[0] ?? '';
			const shown = path.slice(0, fixedLimits.loggedPathLength);
			// A mistyped path may contain an email address, which must not be logged.
			fields.url_path = shown.replaceAll(/[^/]*(?:@|%40)[^/]*/gi, '…');
		}
		if (outcome !== 'ok') fields.outcome = outcome;
		if (this.attempt !== undefined) {
			fields.client_address = this.attempt.address;
			fields.account_digest = this.attempt.account;
		}
		const cause = this.hiddenCause;
		if (cause !== undefined) {
			fields.error = cause instanceof Error ? cause.message : String(cause);
			if (cause instanceof Error) fields.stack = cause.stack;
		}
		fleet.telemetry.log(level, 'request', fields, this.trace);
	}
}

/** The context of a request of any protocol. */
export type AnyContext = RequestContext<Incoming, Outgoing>;

/** Node.js keeps an unsent string beside its own copy of the bytes, and a buffer only once. */
function sentForm(body: string | Uint8Array | undefined): string | Uint8Array | undefined {
	const isLong = typeof body === 'string' && body.length > fixedLimits.lastingBodyBytes;
	return isLong ? Buffer.from(body) : body;
}

/** Methods that may become a label of a metric. Clients could send any number of others. */
const knownMethods: ReadonlySet<string> = new Set([
	'GET',
	'HEAD',
	'POST',
	'PUT',
	'PATCH',
	'DELETE',
	'OPTIONS',
]);

interface RequestSeries {
	readonly durations: { record(durationMs: number): void };
	readonly shape: SpanShape;
}

/** The metric `http.server.request.duration`, with a cache of its series and of their spans. */
export class RequestDuration {
	readonly #fleet: Fleet;
	/** By route, method and status. A joined key would cost a string and its hash for each request. */
	readonly #series = new Map<string, Map<string, Map<number, RequestSeries>>>();

	constructor(fleet: Fleet) {
		this.#fleet = fleet;
	}

	seriesOf(method: string, route: string, status: number): RequestSeries {
		return this.#series.get(route)?.get(method)?.get(status) ?? this.#add(method, route, status);
	}

	#add(method: string, route: string, status: number): RequestSeries {
		const attributes = {
			'http.request.method': method,
			'http.route': route,
			'http.response.status_code': status,
		};
		const durations = this.#fleet.telemetry.metrics.histogram(
			'http.server.request.duration',
			'Duration of HTTP requests.',
			{ ...attributes, 'http.response.status_code': String(status) },
		);
		const name = route === '' ? method : `${method} ${route}`;
		const series: RequestSeries = {
			durations,
			shape: { name, kind: 'server', service: 'gateway', outcome: 'ok', attributes },
		};
		const ofRoute = this.#series.get(route) ?? new Map<string, Map<number, RequestSeries>>();
		ofRoute.set(method, (ofRoute.get(method) ?? new Map()).set(status, series));
		this.#series.set(route, ofRoute);
		return series;
	}
}
