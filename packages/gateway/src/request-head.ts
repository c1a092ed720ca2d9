import { type RequestHead, unsupported } from '@flotilla/http';

/** Rejects a body whose content type or encoding is not that of plain JSON, or of a form if it may be one. */
export function checkContent(request: RequestHead, acceptsForms = false): 'json' | 'form' {
	checkEncoding(request);
	const type = request.headers['content-type'];
	if (type === 'application/json') return 'json';
	if (type === undefined) unsupported('The body has no content type.');
	const match = /^([a-z]+\/[\w.+-]+)[\t ]*((?:;.*)?)$/i.exec(type);
	const [, media = '', parameters = ''] = match ?? [];
	const isForm =
		acceptsForms && /^(?:application\/x-www-form-urlencoded|multipart\/form-data)$/i.test(media);
	if (!isForm && !/^application\/(?:json|[\w.-]+\+json)$/i.test(media))
		unsupported(acceptsForms ? 'The body is neither JSON nor a form.' : 'The body is not JSON.');
	for (const [, name = '', value = ''] of parameters.matchAll(
		/;[\t ]*([^=;\s]+)=("[^"]*"|[^;\s]*)/g,
	)) {
		if (name.toLowerCase() !== 'charset') continue;
		if (!/^"?utf-?8"?$/i.test(value))
			unsupported(`The charset ${value.slice(0, 32)} is not UTF-8.`);
	}
	return isForm ? 'form' : 'json';
}

export function checkEncoding({ headers }: RequestHead): void {
	const encoding = headers['content-encoding'];
	if (encoding !== undefined && encoding.toLowerCase() !== 'identity') {
		unsupported('The body is compressed, which is not supported.');
	}
}

/** Rejects a request that may have a body, if its content type is no media type (RFC 9110, section 8.3.1). */
export function checkMediaType({ method, headers }: RequestHead): void {
	const type = headers['content-type'];
	if (type === undefined || method === 'GET' || method === 'HEAD') return;
	if (/^[\w!#$%&'*+.^`|~-]+\/[\w!#$%&'*+.^`|~-]+[\t ]*(?:;|$)/.test(type)) return;
	unsupported('The Content-Type is invalid.');
}

/** The `X-Request-Id` of a request if it is valid: 1 to 128 of `A-Z`, `a-z`, `0-9`, `.`, `_`, `-`. */
export function takenRequestId({ headers }: RequestHead): string | undefined {
	const given = headers['x-request-id'];
	return typeof given === 'string' && /^[\w.-]{1,128}$/.test(given) ? given : undefined;
}
