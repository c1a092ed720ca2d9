import type { IncomingHttpHeaders, IncomingMessage } from 'node:http';

/** A request without its body. */
export type RequestHead = Readonly<
	Pick<
		IncomingMessage,
		'method' | 'url' | 'httpVersion' | 'httpVersionMajor' | 'headers' | 'rawHeaders' | 'socket'
	>
>;

/** Headers that must not occur twice, by length so that most headers need no look-up. */
const singletons: ReadonlyMap<number, string> = new Map(
	[
		'host',
		'x-api-key',
		'if-match',
		'content-type',
		'authorization',
		'content-length',
		'idempotency-key',
		'content-encoding',
		'transfer-encoding',
	].map((name) => [name.length, name]),
);

/**
 * Finds a problem in the head of a request that node:http accepts; `undefined` when there is none. Two
 * servers in a row must not interpret one request differently.
 */
export function malformedHead(request: RequestHead): string | undefined {
	const { rawHeaders, url = '', headers } = request;
	// One bit for each singleton, at its length.
	let seen = 0;
	for (let index = 0; index < rawHeaders.length; index += 2) {
		const raw = rawHeaders[index] as string;
		const singleton = singletons.get(raw.length);
		if (singleton === undefined || raw.toLowerCase() !== singleton) continue;
		if (seen & (1 << raw.length)) return `The request has the header ${singleton} twice.`;
		seen |= 1 << raw.length;
	}
	if (!/^[!"$-~]*$/.test(url)) {
		return 'The request target has a fragment or characters that must be percent-encoded.';
	}
	if (request.httpVersionMajor !== 1 && headers[':method'] === undefined) {
		return 'The request line names another version than HTTP/1.1.';
	}
	const { host } = headers;
	if (host === undefined && request.httpVersion !== '1.0') return 'The request has no Host header.';
	if (!/^[\w.~!$&'()*+,;=%:[\]-]*$/.test(host ?? '')) return 'The Host header is not a valid host.';
	const authority = headers[':authority'];
	if (authority !== undefined && authority !== host) {
		return 'The Host header differs from the host of the request.';
	}
	if ((request.method === 'GET' || request.method === 'HEAD') && hasBody(request)) {
		return `A ${request.method} request must not have a body.`;
	}
	return undefined;
}

export function hasBody({ headers }: RequestHead): boolean {
	const length = headers['content-length'];
	return (
		headers['transfer-encoding'] !== undefined || (length !== undefined && !/^0+$/.test(length))
	);
}

/** Whether an offer to upgrade opens a WebSocket (RFC 6455, section 4.1). */
export function isHandshake(request: RequestHead): boolean {
	const { method, httpVersion, headers } = request;
	return (
		method === 'GET' &&
		httpVersion === '1.1' &&
		namesWebSocket(headers) &&
		headers['sec-websocket-key'] !== undefined &&
		!hasBody(request)
	);
}

export function namesWebSocket({ upgrade }: IncomingHttpHeaders): boolean {
	return String(upgrade).toLowerCase() === 'websocket';
}
