/** Headers such as `Idempotency-Key`, and those of providers with other names. Not `X-Request-Id`, which only traces. */
const KEY_HEADER =
	/idempoten\w*(?:-key|-token|-id)?$|^(?:paypal|repeatability)-request-id$|^webhook-id$/;
/** In a JSON body or a form, as at Square and AWS. A `client_token` is usually a credential. */
const KEY_FIELD = /(?:"|^|&)(?:[iI]dempoten\w+|Client(?:Request)?Token)(?:"\s*:\s*"|=)([^"&]+)/;

/** Returns the key by which a server recognises a repeated request. @param body Absent unless it is text. */
export function idempotencyKeyOf(headers: Headers, body = ''): string | undefined {
	for (const [name, value] of headers) if (KEY_HEADER.test(name)) return value;
	return KEY_FIELD.exec(body)?.[1];
}

/** The parameter by which a client asks for an access token, in a form or in JSON. See RFC 6749, section 4. */
const GRANT = /(?:^|&)grant_type=|"grant_type"\s*:/;

/** Returns the `target` of the action of a request. A GraphQL query and the request for a token change nothing, so they count as no POST. */
export function targetOf({ method, url }: Request, body = ''): string {
	if (method === 'POST' && GRANT.test(body)) return `OAuth ${url}`;
	return `${method === 'POST' && isGraphqlQuery(body) ? 'GraphQL' : method} ${url}`;
}

function isGraphqlQuery(body: string): boolean {
	try {
		const { query } = JSON.parse(body);
		return /^\s*(?:query\b|\{)/.test(query) && !/\bmutation\b/.test(query);
	} catch {
		return false;
	}
}
