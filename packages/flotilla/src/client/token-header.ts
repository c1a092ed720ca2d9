import type { TokenSource } from '../contract/http-shape.ts';

/** The name, in lower case, and the value of the header that carries a token. Browsers let no script set a cookie in this way. */
export function tokenHeader(
	{ header = 'authorization', scheme, cookie }: TokenSource,
	token: string,
): [name: string, value: string] {
	if (cookie !== undefined) return ['cookie', `${cookie}=${encodeURIComponent(token)}`];
	return [header.toLowerCase(), scheme === undefined ? token : `${scheme} ${token}`];
}
