import { type Client, type Contract, FlotillaError, type Principal } from 'flotilla';
import type { Fleet } from 'flotilla/run';
import { gatewayLimitTable } from './limits.ts';

/** Access to a route of your own. */
export interface RouteOptions {
	/** `public`, or the scope that callers need. */
	readonly auth: string;
	/** The largest body in bytes, 0 to 67_108_864. Default: the gateway's limit. Bodies are held in memory. */
	readonly bodyBytes?: number;
}

/** A request to a route of your own. */
export interface RouteCall {
	/** The request, with its complete body. Its signal aborts when the client has left. */
	readonly request: Request;
	/** The decoded fields of the path, by name; `*` for the end of a path like `/files/*`. They contain no slash, but for `*`. */
	readonly fields: Readonly<Record<string, string>>;
	/** The authenticated caller; `undefined` for a guest. */
	readonly principal: Principal | undefined;
	/** The IP address of the client, also behind trusted proxies. For IPv6 it is its network: `2001:db8:0:1::/64`. */
	readonly address: string;
	/** Makes a client that calls in the name of the caller: their scopes must suffice, as at the gateway. */
	readonly client: <C extends Contract>(contract: C) => Client<C>;
	/** For calls on behalf of the app, which may call every operation. */
	readonly fleet: Fleet;
}

/** Responds to requests. Errors become problem documents, as those of operations do. */
export type RouteHandler = (call: RouteCall) => Response | Promise<Response>;

/** A route of your own. Made by `route`. */
export interface CustomRoute extends RouteOptions {
	readonly type: 'custom';
	/** Its method and path: `GET /reports/{month}`. */
	readonly address: string;
	readonly method: string;
	readonly path: string;
	readonly handle: RouteHandler;
}

/**
 * Describes a route that a contract cannot: files, forms, cookies, incoming webhooks. For the option `routes` of a
 * gateway, whose credentials, scopes, rates and limits count before the handler runs.
 *
 * @param address A method and a path: `GET /reports/{month}`, `POST /webhooks/payments`, `GET /files/*`.
 * @param handle Gets a request and returns a response, both as `fetch` has them.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the address or an option is invalid.
 * @example
 * route('GET /hello/{name}', { auth: 'public' }, ({ fields }) => new Response(`Hello, ${fields.name}!`))
 */
export function route(address: string, options: RouteOptions, handle: RouteHandler): CustomRoute {
	const { auth, bodyBytes = 0 } = options;
	const reject = (reason: string): never => {
		const message = `The route '${address}' is invalid: ${reason}.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	};
	const found =
		/^(GET|POST|PUT|PATCH|DELETE) ((?:\/(?:[\w.~-]+|\{\w+\}))*(?:\/\*?)?)$/.exec(address) ??
		reject('it must look like GET /reports/{month}');
	const [, method = '', path = ''] = found;
	if (typeof auth !== 'string' || auth === '') reject("auth must be 'public' or a scope");
	const { max } = gatewayLimitTable.bodyBytes;
	if (!(Number.isInteger(bodyBytes) && bodyBytes >= 0 && bodyBytes <= max)) {
		reject(`bodyBytes must be 0 to ${max}`);
	}
	return { ...options, type: 'custom', address, method, path, handle };
}
