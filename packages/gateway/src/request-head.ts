import type { IncomingMessage } from 'node:http';
import { unsupported } from '@flotilla/http';

/** Rejects a body whose content type or encoding is not that of plain JSON. */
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
