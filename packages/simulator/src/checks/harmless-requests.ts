/** Other paths that end in `token` may create something, such as the token of a prepaid meter. */
const GETS_TOKEN =
	/(?:\b(?:o?auth\d?|connect|login)\b.*|\/\/[^/]+(?:\/api)?(?:\/v\d+)?)\/(?:(?:access_)?tokens?|refresh)$/i;

const LOGS_IN_OR_SEARCHES = /\/(?:login|o?auth\d?|_?search)$/i;

/**
 * Whether a request only gets an access token or searches, so that it may be lost or repeated whatever its method.
 *
 * @param target That of its action.
 */
export function isHarmlessRequest(target: string): boolean {
	const path = target.replace(/\/?(?:\?.*)?$/, '');
	return GETS_TOKEN.test(path) || LOGS_IN_OR_SEARCHES.test(path);
}
