import type { IncomingHttpHeaders } from 'node:http';
import type { Principal } from 'flotilla';
import type { ForwardedFrom } from '../client-address.ts';

/** Headers that belong to one connection (RFC 9110, 7.6.1), and those that the client of the next one sets itself. */
const ofConnection: ReadonlySet<string> = new Set([
	'connection',
	'expect',
	'host',
	'http2-settings',
	'keep-alive',
	'proxy-authenticate',
	'proxy-authorization',
	'proxy-connection',
	'te',
	'trailer',
	'transfer-encoding',
	'upgrade',
]);

/**
 * Headers by which servers behind a proxy learn the client. Servers of CGI and its successors read `_` as `-`, so that
 * `X_Forwarded_User` would count too. They take `Proxy` as the proxy for their own requests (httpoxy).
 */
const tellsClient =
	/^:|_|^(?:proxy|forwarded|x-forwarded(?:-.*)?|x-real-ip|x-client-(?:ip|cert.*)|x-cluster-client-ip|true-client-ip|cf-connecting-ip|x-original-.*|x-rewrite-url|x?-?ssl-.*|remote-(?:user|addr|name|email|groups)|x-(?:remote|webauth|auth-request)-.*)$/;

/** The facts about a request that the gateway tells the foreign service. */
export interface ForwardedClient {
	readonly from: ForwardedFrom;
	/** The names of the cookies of operations, such as that of a refresh token. */
	readonly ownCookies: ReadonlySet<string>;
	readonly principal: Principal | undefined;
	readonly requestId: string;
	readonly traceparent: string;
}

/**
 * The headers of a request for a foreign service: those of the client, without those that only the gateway may set.
 *
 * @param changes The headers that the route adds and drops.
 */
export function requestHeaders(
	given: IncomingHttpHeaders,
	client: ForwardedClient,
	{ add = {}, drop = [] }: HeaderChanges = {},
): Record<string, string | string[]> {
	const { principal, from, ownCookies } = client;
	const headers = passedOn(given, (name) => tellsClient.test(name));
	if (typeof headers.cookie === 'string' && ownCookies.size > 0) {
		headers.cookie = foreignCookies(headers.cookie.split(/; */), ownCookies).join('; ');
		if (headers.cookie === '') delete headers.cookie;
	}
	if (principal !== undefined) {
		// The service could use them to call the operations in the name of the client.
		delete headers.authorization;
		delete headers['x-api-key'];
		headers['x-forwarded-user'] = printable(principal.subject);
		headers['x-forwarded-issuer'] = printable(principal.issuer);
		headers['x-forwarded-scopes'] = printable(principal.scopes.join(' '));
	}
	headers['x-forwarded-for'] = from.address;
	headers['x-forwarded-proto'] = from.protocol;
	headers['x-forwarded-host'] = from.host;
	headers['x-request-id'] = client.requestId;
	headers.traceparent = client.traceparent;
	for (const name of drop) delete headers[name.toLowerCase()];
	for (const [name, value] of Object.entries(add)) headers[name.toLowerCase()] = value;
	return headers;
}

/** Leaves out the cookies of operations, which a foreign service may neither read nor set. */
export function foreignCookies(cookies: readonly string[], own: ReadonlySet<string>): string[] {
	return cookies.filter((cookie) => !own.has(cookie.split('=', 1)[0]?.trim() ?? ''));
}

/** Headers that a route adds to requests and drops from them. */
export interface HeaderChanges {
	/** Headers that every request gets, such as a key of the service. They replace those of the client. */
	readonly add?: Readonly<Record<string, string>>;
	/** Headers that do not reach the service, such as `cookie`. */
	readonly drop?: readonly string[];
}

/**
 * The headers of a response of a foreign service, for the client.
 *
 * @param own The headers that the gateway sets itself.
 * @param locationOf Converts an address in `Location`.
 */
export function responseHeaders(
	given: IncomingHttpHeaders,
	own: Readonly<Record<string, string>>,
	locationOf: (location: string) => string,
): Record<string, string | string[]> {
	// The gateway answers preflights, so its rules for other origins are the ones that count.
	const headers = passedOn(given, (name) => name.startsWith('access-control-'));
	const { vary, location } = headers;
	Object.assign(headers, own);
	if (vary !== undefined && own.vary !== undefined) headers.vary = [own.vary, vary].flat();
	if (typeof location === 'string') headers.location = locationOf(location);
	for (const name in headers) {
		const value = headers[name];
		// node:http2 throws on a second `ETag` or `Date`. Only cookies need lines of their own (RFC 9110, 5.3).
		if (Array.isArray(value) && name !== 'set-cookie')
			headers[name] = [...new Set(value)].join(', ');
	}
	// After a length, node:http refuses or changes a `Content-Disposition` that is not ASCII.
	const { 'content-length': length, ...others } = headers;
	return length === undefined ? headers : { ...others, 'content-length': length };
}

function passedOn(
	given: IncomingHttpHeaders,
	isDropped: (name: string) => boolean,
): Record<string, string | string[]> {
	const headers: Record<string, string | string[]> = {};
	const named = String(given.connection ?? '').toLowerCase();
	const alsoOfConnection =
		named === '' || named === 'keep-alive' ? [] : named.split(',').map((name) => name.trim());
	for (const name of Object.keys(given)) {
		const value = given[name];
		if (value === undefined || ofConnection.has(name) || isDropped(name)) continue;
		if (!alsoOfConnection.includes(name)) headers[name] = value;
	}
	return headers;
}

/** Other characters than those of ASCII are percent-encoded. */
function printable(text: string): string {
	return text
		.toWellFormed()
		.replaceAll(/[^\x20-\x7e]|%/gu, (character) => encodeURIComponent(character));
}
