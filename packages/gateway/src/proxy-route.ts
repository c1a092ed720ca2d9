import { FlotillaError } from 'flotilla';
import { isOrigin } from './cross-origin.ts';
import type { HeaderChanges } from './proxy/forwarded-headers.ts';

/** How requests reach an external service. */
export interface ProxyOptions {
	/**
	 * The origin of the service, such as `http://10.0.0.9:3000`; or several with their weights, 0 to 1_000, in whose
	 * proportion they get requests: `{ 'http://10.0.0.9:3000': 95, 'http://10.0.0.10:3000': 5 }`. If a target
	 * cannot be reached, the request goes to another one with a weight above 0, and the target is ejected for 5 seconds.
	 */
	readonly to: string | Readonly<Record<string, number>>;
	/** `public`, or the scope that callers need. */
	readonly auth: string;
	/**
	 * How long the service may take until its response begins, 1 to 600_000. Default: 30_000. A response that has
	 * begun may take any time.
	 */
	readonly timeoutMs?: number;
	/** Whether the service gets the path without the part before `*`: `/orders` for `/erp/orders`. */
	readonly strip?: boolean;
	/**
	 * Whether clients may open WebSockets to the service. Default: `false`. Each counts as a stream in the limits of the
	 * gateway. It ends when its credentials expire, or after `keepAliveTimeoutMs` without a byte.
	 */
	readonly webSockets?: boolean;
	/** Changes of the request headers. */
	readonly headers?: HeaderChanges;
	/**
	 * The origin of another service that gets a copy of each request, such as the next release. Its responses are
	 * dropped. Requests with a body of more than 64 KiB are not copied.
	 */
	readonly mirror?: string;
	/** The largest body in bytes, 0 to 1_099_511_627_776. Default: the gateway's limit. Bodies are streamed. */
	readonly bodyBytes?: number;
}

/** A route to a service that has no contract. Made by `proxy`. */
export interface ProxyRoute extends Omit<ProxyOptions, 'to'> {
	readonly type: 'proxy';
	/** The path, such as `/erp/*`. */
	readonly address: string;
	/** The weight of each origin. */
	readonly to: Readonly<Record<string, number>>;
	readonly timeoutMs: number;
}

/**
 * Describes a route to a service that has no contract, for the option `routes` of a gateway. It passes requests and
 * responses on as they are, under the credentials, scopes and rates of the gateway.
 *
 * @param path A path that ends in `/*`. Routes with a longer path, operations and pages come first.
 * @throws {FlotillaError} `FLOTILLA_CONFIGURATION`: the path, a target or a number is invalid.
 * @example
 * proxy('/erp/*', { to: 'http://10.0.0.9:3000', auth: 'staff' })
 */
export function proxy(path: string, options: ProxyOptions): ProxyRoute {
	const { to, timeoutMs = 30_000, mirror, bodyBytes = 0, auth, headers } = options;
	const reject = (reason: string): never => {
		const message = `The route ${path} is invalid: ${reason}.`;
		throw new FlotillaError('FLOTILLA_CONFIGURATION', message);
	};
	if (!/^(?:\/[\w.~-]+)*\/\*$/.test(path)) reject('its path must look like /erp/*');
	if (typeof auth !== 'string' || auth === '') reject("auth must be 'public' or a scope");
	const targets = typeof to === 'string' ? { [to]: 1 } : to;
	for (const origin of [...Object.keys(targets), ...(mirror === undefined ? [] : [mirror])]) {
		if (!isOrigin(origin)) {
			reject(`'${origin}' is not an origin such as http://10.0.0.9:3000`);
		}
	}
	const weights = Object.values(targets);
	if (!weights.every((weight) => Number.isInteger(weight) && weight >= 0 && weight <= 1_000)) {
		reject('weights must be whole numbers from 0 to 1000');
	}
	if (!weights.some((weight) => weight > 0)) reject('no target has a weight above 0');
	if (!(Number.isInteger(timeoutMs) && timeoutMs >= 1 && timeoutMs <= 600_000)) {
		reject('timeoutMs must be 1 to 600000');
	}
	if (!(Number.isInteger(bodyBytes) && bodyBytes >= 0 && bodyBytes <= 2 ** 40)) {
		reject(`bodyBytes must be 0 to ${2 ** 40}`);
	}
	for (const [name, value] of Object.entries(headers?.add ?? {})) {
		if (!/^[\w-]+$/.test(name) || !/^[\t\x20-\x7e]*$/.test(value)) {
			reject(`the header '${name}' or its value is invalid`);
		}
	}
	const changed = [...Object.keys(headers?.add ?? {}), ...(headers?.drop ?? [])];
	if (changed.some((name) => name.toLowerCase() === 'cdn-loop')) {
		reject('CDN-Loop cannot be added or dropped, because gateways detect loops by it');
	}
	for (const name of headers?.keep ?? []) {
		if (!/^(?!x-forwarded-)[a-z0-9-]+$/i.test(name)) {
			reject(
				`'${name}' cannot be kept: a name has only letters, digits and -, and only the gateway sets X-Forwarded-*`,
			);
		}
	}
	return { ...options, type: 'proxy', address: path, to: targets, timeoutMs };
}
