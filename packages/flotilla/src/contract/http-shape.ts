import { fnv1a } from './fnv1a.ts';

/** A place where requests carry their token. */
export type TokenSource =
	| {
			/** The name of the header. Default: `Authorization`. */
			readonly header?: string;
			/** The word before the token, as in `Authorization: Token abc`. Default: none. */
			readonly scheme?: string;
			readonly cookie?: undefined;
	  }
	| {
			/** The name of the cookie. Pages of other origins cannot use it for a command, unless `cors` allows them. */
			readonly cookie: string;
			readonly header?: undefined;
			readonly scheme?: undefined;
	  };

/**
 * The conventions of an HTTP API, for one that has clients already. The contracts of an app usually share one value.
 *
 * @example
 * const http: HttpShape = { prefix: '/api', version: 'none', credentials: [{ scheme: 'Token' }] };
 */
export interface HttpShape {
	/** The path before the version and the routes, such as `/api`. Default: none. */
	readonly prefix?: string;
	/**
	 * Where requests name the version of the contract. `path`, the default: `/v1/orders`. `none`: nowhere, so two versions cannot
	 * share a route. In a `header`: it has `value`, by default the number, and a request without it gets the oldest version of its route.
	 */
	readonly version?: 'path' | 'none' | { readonly header: string; readonly value?: string };
	/**
	 * Where requests carry their token. Default: `[{ scheme: 'Bearer' }]`. Clients use the first. A gateway has one verifier, so
	 * it reads the sources of all its contracts for every request.
	 */
	readonly credentials?: readonly [TokenSource, ...TokenSource[]];
	/** The treatment of a field that the body of an operation does not have. Default: `reject`, with 422. */
	readonly unknownFields?: 'reject' | 'ignore';
	/** The same for a query parameter, such as `utm_source`. Default: `reject`. */
	readonly unknownQueryParameters?: 'reject' | 'ignore';
	/** With `ignore`, each path matches with and without a slash at its end. Default: `strict`. */
	readonly trailingSlash?: 'strict' | 'ignore';
	/** The body of a declared error: problem details, the default, or only its `data`. */
	readonly declaredErrors?: 'problem' | 'data';
}

/** The path before the routes of a contract: `/v1`, `/api`, or an empty string. */
export function basePathOf({ prefix = '', version = 'path' }: HttpShape, number: number): string {
	return version === 'path' ? `${prefix}/v${number}` : prefix;
}

/** The sources of tokens, the preferred one first. */
export function tokenSourcesOf({ credentials }: HttpShape): NonNullable<HttpShape['credentials']> {
	return credentials ?? [{ scheme: 'Bearer' }];
}

/**
 * With this type in `Accept`, a client gets the outputs and errors of the contract in a JSON body, whatever form other clients
 * get. Scripts in a browser cannot read a redirect, and a formatted error does not say whether the request took effect.
 */
export const contractMediaType = 'application/vnd.flotilla+json';

/**
 * The parameter of `contractMediaType` by which a client names the route that it means, such as `/v1/files/{id}`. The gateway
 * rejects the request if a value of a field has led it to another route. Unlike a header, it costs a browser no preflight.
 */
export function routeTagOf(path: string): string {
	return `;route=${fnv1a(path.replaceAll(/\{[^}]+\}/g, '{}'))}`;
}
