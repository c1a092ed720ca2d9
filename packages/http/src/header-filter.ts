import type { IncomingHttpHeaders } from 'node:http';

/** By name, in lower case. */
export type HeaderFields = Record<string, string | string[]>;

const HOP_BY_HOP =
	/^(?:connection|expect|http2-settings|keep-alive|proxy(?:-.*)?|te|trailer|transfer-encoding|upgrade)$/;

/**
 * CGI servers and their successors replace `-` with `_`, and some replace `.` or every other mark too. Among names
 * of letters, digits and `-`, no two become the same variable.
 */
const UNAMBIGUOUS = /^[a-z0-9-]+$/;

/** Headers that servers believe because they expect a proxy to have set them. */
const CLAIMS = new RegExp(
	`^(?:${[
		// The client and its connection.
		'forwarded(?:-.*)?|x-forwarded(?:-.*)?|x-(?:real|cluster-client|originating)-ip|cf-connecting-ip',
		'(?:x-|true-|fastly-)?client-ip|(?:x-)?client-(?:cert.*|dn|verify)|x?-?ssl-.*',
		'x-amzn-mtls-.*|x-arr-(?:clientcert|ssl)',
		// The user and the tenant.
		'remote-(?:user|addr|name|email|groups)|x-(?:remote|webauth|auth-request|authenticated|consumer)-.*',
		'x-(?:auth-)?(?:user|tenant)(?:-?(?:id|name|email|roles?|groups|scopes))?|flotilla-(?:peer|organization)',
		'x-ms-client-principal.*|x-goog-(?:authenticated-user|iap)-.*|x-amzn-oidc-.*|cf-access-authenticated-.*',
		// Another method or path than the one that the proxy has checked.
		'x-original-.*|x-rewrite-url|x-envoy-.*|x-middleware-.*|x-http-method|x-(?:http-)?method-override',
	].join('|')})$`,
);

/**
 * The headers of a request or response that a proxy may pass to the next hop: all but those of one connection
 * (RFC 9110, 7.6.1), and `Proxy`, which CGI scripts take as the proxy for their own requests (httpoxy).
 *
 * @param isAllowed Restricts them further. It gets each name in lower case.
 */
export function endToEndHeaders(
	given: IncomingHttpHeaders,
	isAllowed: (name: string) => boolean = () => true,
): HeaderFields {
	const headers: HeaderFields = {};
	const named = String(given.connection ?? '').toLowerCase();
	const ofConnection = named === '' || named === 'keep-alive' ? [] : named.split(/\s*,\s*/);
	for (const name of Object.keys(given)) {
		const value = given[name];
		if (value === undefined || HOP_BY_HOP.test(name) || !isAllowed(name)) continue;
		// Without its length, a body could pass for the next request.
		if (name === 'content-length' || !ofConnection.includes(name)) headers[name] = value;
	}
	return headers;
}

/**
 * The headers of a request that a proxy may pass to an upstream server: the end-to-end headers whose names have only
 * letters, digits and `-`, and that claim no identity, address, method or path, as `X-Forwarded-User` does.
 *
 * @param isTrusted Whether the sender may make the claim with this name, which is in lower case.
 */
export function forwardableHeaders(
	given: IncomingHttpHeaders,
	isTrusted: (name: string) => boolean,
): HeaderFields {
	return endToEndHeaders(
		given,
		(name) => UNAMBIGUOUS.test(name) && (!CLAIMS.test(name) || isTrusted(name)),
	);
}

/** Brings the headers of a response into a form that node:http and node:http2 send unchanged. */
export function writableHeaders(given: HeaderFields): HeaderFields {
	const headers: HeaderFields = {};
	for (const name in given) {
		if (name === 'content-length') continue;
		const value = given[name] as string | string[];
		// node:http2 throws on a second `ETag` or `Date`. Only cookies need separate lines (RFC 9110, 5.3).
		const isJoined = Array.isArray(value) && name !== 'set-cookie';
		headers[name] = isJoined ? [...new Set(value)].join(', ') : value;
	}
	const length = given['content-length'];
	// After a length, node:http rejects or changes a `Content-Disposition` that is not ASCII.
	if (length !== undefined) headers['content-length'] = length;
	return headers;
}
