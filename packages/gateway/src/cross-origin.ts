import type { RequestHead } from '@flotilla/http';
import { type Contract, FlotillaError } from 'flotilla';
import type { TokenSources } from './credentials/token-sources.ts';
import { keyHeaderOf } from './idempotency-key.ts';
import { fixedLimits } from './limits.ts';
import { throwInvalidOptions } from './rejections.ts';

/** The origins whose pages may call the gateway from a browser and read its responses. */
export interface CorsOptions {
	/** Exact origins without a path: `https://shop.example.com`, `http://localhost:5173`. */
	readonly origins: readonly string[];
	/**
	 * Whether browsers may send cookies and similar credentials. Default: `false`. Bearer tokens do not need
	 * it, because the page sends them itself.
	 */
	readonly credentials?: boolean;
}

/** The request headers that pages of other origins may send. */
const taken =
	'authorization, connect-protocol-version, connect-timeout-ms, content-type, flotilla-consistency, flotilla-seen, grpc-timeout, idempotency-key, if-match, if-none-match, last-event-id, prefer, traceparent, tracestate, x-grpc-web, x-request-id, x-user-agent';
/** The response headers that pages of other origins may read. */
const exposed =
	'etag, flotilla-seen, idempotency-replayed, preference-applied, ratelimit, ratelimit-policy, retry-after, traceparent, www-authenticate, x-request-id';

/** The names of headers that pages may send and read, beside those of every gateway. */
interface FurtherHeaders {
	readonly taken: readonly string[];
	readonly exposed: readonly string[];
}

/**
 * The headers that carry fields, versions, idempotency keys and tokens.
 *
 * @param ofProtocols Further request headers, of the optional protocols that are served.
 */
export function headersOfContracts(
	contracts: readonly Contract[],
	tokens: TokenSources,
	ofProtocols: readonly string[] = [],
): FurtherHeaders {
	const bindings = contracts
		.flatMap(({ operations }) => [...operations.values()])
		.flatMap(({ http }) => http ?? []);
	const hasDownloads = contracts.some(({ operations }) =>
		operations.values().some(({ files }) => files?.download),
	);
	return {
		taken: [
			...ofProtocols,
			...tokens.callerHeaderNames,
			...(hasDownloads ? ['range', 'if-range'] : []),
			...contracts.flatMap((contract) =>
				[...contract.operations.values()].map((one) => keyHeaderOf(contract, one)),
			),
			...bindings.flatMap(({ headerNames }) => [...headerNames.values()]),
			...bindings.flatMap(({ versionHeader }) => versionHeader?.[0] ?? []),
		],
		exposed: [
			...bindings.flatMap(({ responseHeaderNames }) => [...responseHeaderNames.values()]),
			...(hasDownloads ? ['accept-ranges', 'content-disposition', 'content-range'] : []),
		],
	};
}

function listOf(always: string, further: readonly string[]): string {
	return [...new Set([...always.split(', '), ...further.map((name) => name.toLowerCase())])].join(
		', ',
	);
}

/** Cross-origin resource sharing on the server side. @see https://fetch.spec.whatwg.org/#http-cors-protocol */
export class CrossOrigin {
	readonly #origins: ReadonlySet<string>;
	readonly allowsCredentials: boolean;
	readonly #taken: string;
	readonly #exposed: string;

	/** @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: an origin is invalid, or there are too many. */
	constructor({ origins, credentials = false }: CorsOptions, further: FurtherHeaders) {
		if (origins.length > fixedLimits.corsOrigins) {
			throwInvalidOptions(
				`cors has ${origins.length} origins, but the limit is ${fixedLimits.corsOrigins}`,
			);
		}
		for (const origin of origins) {
			if (!isOrigin(origin)) {
				throwInvalidOptions(
					`'${origin}' in cors.origins is not an origin such as https://shop.example.com`,
				);
			}
		}
		this.#origins = new Set(origins);
		this.allowsCredentials = credentials;
		this.#taken = listOf(taken, further.taken);
		this.#exposed = listOf(exposed, further.exposed);
	}

	/** Whether the pages of this origin may call the operations. */
	allows(origin: string): boolean {
		return this.#origins.has(origin);
	}

	/** The headers of every response. For other origins they only say that the response depends on the origin. */
	headersFor(request: RequestHead): Readonly<Record<string, string>> {
		const { origin } = request.headers;
		if (origin === undefined || !this.#origins.has(origin)) return { vary: 'origin' };
		return {
			vary: 'origin',
			'access-control-allow-origin': origin,
			'access-control-expose-headers': this.#exposed,
			...(this.allowsCredentials && { 'access-control-allow-credentials': 'true' }),
		};
	}

	/** The additional headers for a preflight; none unless it comes from an allowed origin. */
	preflightHeaders(request: RequestHead, allow: string): Readonly<Record<string, string>> {
		const { origin, 'access-control-request-method': wanted } = request.headers;
		if (origin === undefined || wanted === undefined || !this.#origins.has(origin)) return {};
		return {
			'access-control-allow-methods': allow,
			'access-control-allow-headers': this.#taken,
			'access-control-max-age': String(fixedLimits.preflightSeconds),
		};
	}
}

/**
 * Rejects a request that a page of another origin made a browser send, with the cookies of its user. Only browsers
 * send the headers that reveal this.
 *
 * @param address The operation or route, for the message.
 * @throws {FlotillaError} `FLOTILLA_ORIGIN_NOT_ALLOWED`
 * @see https://words.filippo.io/csrf/ for the rules, which are those of Go's `http.CrossOriginProtection`.
 */
export function rejectForged(
	{ headers }: Pick<RequestHead, 'headers'>,
	address: string,
	allowed: CrossOrigin | undefined,
): void {
	const { origin, host, 'sec-fetch-site': site } = headers;
	if (origin !== undefined && allowed?.allows(origin)) return;
	// Browsers before 2023 send only the origin, as some still do for WebSockets.
	const isOwn =
		site === undefined
			? origin === undefined || URL.parse(origin)?.host === host
			: site === 'same-origin';
	if (isOwn) return;
	const message = `A page of another origin cannot call ${address}.`;
	throw new FlotillaError('FLOTILLA_ORIGIN_NOT_ALLOWED', message);
}

/** Whether a GET proves that no page of another origin has caused it. Over plain HTTP, browsers send at most a `Referer`. */
export function isFromOwnPage(
	{ headers }: Pick<RequestHead, 'headers'>,
	allowed: CrossOrigin | undefined,
): boolean {
	const { origin, referer, host, 'sec-fetch-site': site } = headers;
	if (origin !== undefined && allowed?.allows(origin)) return true;
	if (site !== undefined) return site === 'same-origin' || site === 'none';
	return URL.parse(origin ?? referer ?? '')?.host === (host ?? '');
}

/** Whether the text is an origin as browsers send it: lower case, no path, and no default port. */
export function isOrigin(text: string): boolean {
	const url = URL.parse(text);
	return url?.origin === text && /^https?:$/.test(url.protocol);
}
