import type { IncomingHttpHeaders } from 'node:http';
import { forwardableHeaders, type HeaderFields } from '@flotilla/http';
import type { Principal } from 'flotilla';
import type { ForwardedFrom } from '../client-address.ts';

/** The facts about a request that the gateway sends to the external service. */
export interface ForwardedClient {
	readonly from: ForwardedFrom;
	/** The names of the cookies that the service must not see, such as that of a refresh token. */
	readonly ownCookies: ReadonlySet<string>;
	/** The names of the headers that may have credentials. */
	readonly credentialHeaders: readonly string[];
	readonly principal: Principal | undefined;
	readonly requestId: string;
	readonly traceparent: string;
}

/**
 * The headers of a request to an external service: those of the client, without those that only the gateway may set.
 *
 * @param changes The headers that the route adds and drops.
 */
export function requestHeaders(
	given: IncomingHttpHeaders,
	client: ForwardedClient,
	{ add = {}, drop = [], keep = [] }: HeaderChanges = {},
): HeaderFields {
	const { principal, from, ownCookies } = client;
	// Deleting `host` afterwards would make every use of the object slow.
	const headers = forwardableHeaders({ ...given, host: undefined }, (name) =>
		keep.some((one) => one.toLowerCase() === name),
	);
	if (typeof headers.cookie === 'string' && ownCookies.size > 0) {
		headers.cookie = otherCookies(headers.cookie.split(/; */), ownCookies).join('; ');
		if (headers.cookie === '') delete headers.cookie;
	}
	if (principal !== undefined) {
		// The service could use them to call the operations in the name of the client.
		for (const name of client.credentialHeaders) delete headers[name];
		headers['x-forwarded-user'] = printable(principal.subject);
		headers['x-forwarded-issuer'] = printable(principal.issuer);
		headers['x-forwarded-scopes'] = principal.scopes
			.map((scope) => printable(scope).replaceAll(' ', '%20'))
			.join(' ');
		if (principal.tenant !== undefined) headers['x-forwarded-tenant'] = printable(principal.tenant);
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

/** Leaves out the cookies of operations, which an external service may neither read nor set. */
export function otherCookies(cookies: readonly string[], own: ReadonlySet<string>): string[] {
	return cookies.filter((cookie) => !own.has(cookie.split('=', 1)[0]?.trim() ?? ''));
}

/** Headers that a route adds to requests and drops from them. */
export interface HeaderChanges {
	/** Headers that every request gets, such as a key of the service. They replace those of the client. */
	readonly add?: Readonly<Record<string, string>>;
	/** Headers that do not reach the service, such as `cookie`. */
	readonly drop?: readonly string[];
	/**
	 * Headers of the client that reach the service although they claim an identity or a method, such as `X-Tenant-Id`.
	 * The service has to verify them. Names have only letters, digits and `-`, and do not begin with `X-Forwarded-`.
	 */
	readonly keep?: readonly string[];
}

/** Percent-encodes all but printable ASCII, `%` itself, and a space at either end, which HTTP would strip. */
function printable(text: string): string {
	return text
		.toWellFormed()
		.replaceAll(/[^\x20-\x7e]|%|^ | $/gu, (character) => encodeURIComponent(character));
}
