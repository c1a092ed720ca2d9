import type { Principal } from 'flotilla';
import type { GuestRequest, Verifier } from './verifier.ts';

const LOOPBACK_ADDRESS = /^(?:::1|(?:::ffff:)?127(?:\.\d+){3})$/;
const LOOPBACK_HOST = /^(?:localhost|\[::1\]|127(?:\.\d+){3})(?::\d+)?$/i;
const PROXY_HEADERS = ['forwarded', 'via', 'x-forwarded-for', 'x-forwarded-host', 'x-real-ip'];

/**
 * Creates a verifier for development: requests from this machine get a principal without credentials. That includes
 * all users of the machine, and the clients of a local proxy that adds no header.
 *
 * A browser on this machine also runs the pages of other sites. Their requests stay those of guests, whether they name
 * this address (cross-site request forgery) or point their own domain at it (DNS rebinding).
 */
export function loopback({ principal }: { readonly principal: Principal }): Verifier {
	return Object.assign(async () => undefined, {
		unstated: [],
		guest: (request: GuestRequest) => (isLocal(request) ? principal : undefined),
	});
}

function isLocal({ address, headers }: GuestRequest): boolean {
	const { host, origin, 'sec-fetch-site': site = 'none' } = headers;
	return (
		LOOPBACK_ADDRESS.test(address) &&
		LOOPBACK_HOST.test(String(host)) &&
		(origin === undefined || URL.parse(String(origin))?.host === host) &&
		(site === 'none' || site === 'same-origin') &&
		PROXY_HEADERS.every((name) => headers[name] === undefined)
	);
}
