import type { Deprecation } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import type { Outgoing } from './exchange.ts';

/**
 * Announces to clients that an operation is deprecated, also in error responses.
 *
 * @see RFC 9745 (Deprecation), RFC 8594 (Sunset)
 */
export function reportDeprecation({ deprecated }: Operation, response: Outgoing): void {
	if (deprecated === undefined) return;
	for (const [name, value] of Object.entries(deprecationHeaders(deprecated)))
		response.setHeader(name, value);
}

function deprecationHeaders({ since, sunset, see }: Deprecation): Readonly<Record<string, string>> {
	return {
		deprecation: `@${Date.parse(since) / 1_000}`,
		...(sunset !== undefined && { sunset: new Date(sunset).toUTCString() }),
		...(see !== undefined && { link: `<${see}>; rel="deprecation"` }),
	};
}

/** The reason of `@deprecated` in GraphQL, where one response may cover many operations. */
export function deprecationInWords({ since, sunset, see }: Deprecation): string {
	return `Since ${since}.${sunset ? ` Sunset on ${sunset}.` : ''}${see ? ` See ${see}` : ''}`;
}
