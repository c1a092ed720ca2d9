import type { IncomingMessage } from 'node:http';
import { unsupported } from '@flotilla/http';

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
export function malformedHead(request: IncomingMessage): string | undefined {
	const { rawHeaders, url = '', headers } = request;
	const seen = new Set<string>();
	for (let index = 0; index < rawHeaders.length; index += 2) {
		const raw = rawHeaders[index] as string;
		const singleton = singletons.get(raw.length);
		if (singleton === undefined || raw.toLowerCase() !== singleton) continue;
		if (seen.has(singleton)) return `The request has the header ${singleton} twice.`;
		seen.add(singleton);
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

export function hasBody({ headers }: IncomingMessage): boolean {
	const length = headers['content-length'];
	return (
		headers['transfer-encoding'] !== undefined || (length !== undefined && !/^0+$/.test(length))
	);
}

/** Refuses a body whose content type or encoding is not that of plain JSON. */
export function checkContent({ headers }: IncomingMessage): void {
	const encoding = headers['content-encoding'];
	if (encoding !== undefined && encoding.toLowerCase() !== 'identity') {
		unsupported('The body is compressed, which is not supported.');
	}
	const type = headers['content-type'];
	if (type === undefined) unsupported('The body has no content type.');
	const match = /^([a-z]+\/[\w.+-]+)[\t ]*((?:;.*)?)$/i.exec(type);
	const [, media = '', parameters = ''] = match ?? [];
	if (!/^application\/(?:json|[\w.-]+\+json)$/i.test(media)) unsupported('The body is not JSON.');
	for (const [, name = '', value = ''] of parameters.matchAll(
		/;[\t ]*([^=;\s]+)=("[^"]*"|[^;\s]*)/g,
	)) {
		if (name.toLowerCase() !== 'charset') continue;
		if (!/^"?utf-?8"?$/i.test(value))
			unsupported(`The charset ${value.slice(0, 32)} is not UTF-8.`);
	}
}

/** The `X-Request-Id` of a request if it is valid: 1 to 128 of `A-Z`, `a-z`, `0-9`, `.`, `_`, `-`. */
export function takenRequestId({ headers }: IncomingMessage): string | undefined {
	const given = headers['x-request-id'];
	return typeof given === 'string' && /^[\w.-]{1,128}$/.test(given) ? given : undefined;
}
