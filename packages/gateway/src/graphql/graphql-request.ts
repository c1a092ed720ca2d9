import { malformed } from '@flotilla/http';
import type { Query } from '../query-string.ts';
import { isObject } from '../strict-json.ts';

/** A request of GraphQL, as its clients send it: https://graphql.github.io/graphql-over-http/draft/ */
export interface GraphqlRequest {
	readonly query: string;
	readonly operationName: string | undefined;
	readonly variables: Readonly<Record<string, unknown>> | undefined;
}

/** The media types of responses, the newer one first. */
export type ResponseType = 'application/graphql-response+json' | 'application/json';

/**
 * Reads the parsed body of a POST request.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`
 */
export function requestOfBody(body: unknown): GraphqlRequest {
	if (!isObject(body)) malformed('The body must be an object with the field `query`.');
	const { query, operationName, variables, extensions } = body;
	if (typeof query !== 'string') malformed('The request has no text as `query`.');
	if (!isAbsent(operationName) && typeof operationName !== 'string') {
		malformed('The `operationName` must be a string.');
	}
	if (!isAbsent(variables) && !isObject(variables)) malformed('The `variables` must be an object.');
	if (!isAbsent(extensions) && !isObject(extensions))
		malformed('The `extensions` must be an object.');
	return {
		query,
		operationName: operationName ?? undefined,
		variables: variables ?? undefined,
	};
}

/**
 * Reads the query string of a GET request, whose `variables` and `extensions` are JSON.
 *
 * @throws {FlotillaError} `FLOTILLA_REQUEST_MALFORMED`
 */
export function requestOfQuery(query: Query, parse: (text: string) => unknown): GraphqlRequest {
	const fields = [...query].map(([name, [text = '', ...more]]) => {
		if (more.length > 0) malformed('The query string has a key twice.');
		return [name, name === 'variables' || name === 'extensions' ? parse(text) : text];
	});
	return requestOfBody(Object.fromEntries(fields));
}

/** The media type of the response for an `Accept` header. Clients that name none get the older one. */
export function responseTypeFor(accept = ''): ResponseType {
	const isNewer = /^[^,]*application\/graphql-response\+json\b/i.test(
		accept.replace(/^(?:(?!application\/).)*/i, ''),
	);
	return isNewer ? 'application/graphql-response+json' : 'application/json';
}

function isAbsent(value: unknown): value is null | undefined {
	return value === undefined || value === null;
}
