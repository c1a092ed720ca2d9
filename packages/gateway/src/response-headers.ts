import type { HeaderFields } from '@flotilla/http';

/**
 * Turns the end-to-end headers of a route's response into those for the client.
 *
 * @param own The headers that the gateway sets itself.
 * @param locationOf Converts an address in `Location`.
 */
export function responseHeaders(
	given: HeaderFields,
	own: Readonly<Record<string, string>>,
	locationOf: (location: string) => string,
): HeaderFields {
	const headers: HeaderFields = {};
	for (const name in given) {
		// The gateway responds to preflights, so its rules for other origins are the ones that count.
		if (!name.startsWith('access-control-')) headers[name] = given[name] as string | string[];
	}
	const { vary, location } = headers;
	Object.assign(headers, own);
	if (vary !== undefined && own.vary !== undefined) headers.vary = [own.vary, vary].flat();
	if (typeof location === 'string') headers.location = locationOf(location);
	return headers;
}
