import { FlotillaError, type Principal } from 'flotilla';
import type { ProxyRoute } from '../proxy-route.ts';

/**
 * Returns a check for the requests of a proxy route that has others below it, to the same service. Many servers take
 * `/erp/ADMIN/a`, `/erp/admin;x/a` and `/erp/admin` for a place below `/erp/admin/`, so these need the scope of that route too.
 */
export function innerRoutesCheck(
	outer: ProxyRoute,
	routes: readonly ProxyRoute[],
): (url: string, principal: Principal | undefined) => void {
	const own = prefixOf(outer);
	const inner = routes
		.filter(({ to }) => Object.keys(to).some((origin) => Object.hasOwn(outer.to, origin)))
		.map((route) => ({ route, prefix: prefixOf(route) }))
		.filter(({ prefix }) => prefix !== own && prefix.startsWith(own))
		.sort((left, right) => right.prefix.length - left.prefix.length);
	return (url, principal) => {
		if (inner.length === 0) return;
		const path = folded(`${url.split('?', 1)[0]}/`);
		const { auth = 'public', address } =
			inner.find(({ prefix }) => path.startsWith(prefix))?.route ?? {};
		if (auth === 'public' || principal?.scopes.includes(auth)) return;
		const code = principal === undefined ? 'FLOTILLA_UNAUTHENTICATED' : 'FLOTILLA_FORBIDDEN';
		const message = `The service may read this path as one of ${address}, which needs the scope '${auth}'.`;
		throw new FlotillaError(code, message);
	};
}

function prefixOf({ address }: ProxyRoute): string {
	return folded(address.slice(0, -'*'.length));
}

/** One spelling for all that a server may take for the same path. Windows ignores dots and spaces at the end of a name. */
function folded(path: string): string {
	return path
		.replaceAll(/%([0-7][\da-f])/gi, (_, code) => String.fromCharCode(Number.parseInt(code, 16)))
		.toLowerCase()
		.split('/')
		.map((segment) => withoutEnding(segment.split(';', 1)[0] ?? ''))
		.join('/')
		.replaceAll(/\/{2,}/g, '/');
}

/** A pattern for the end of a text would take quadratic time. */
function withoutEnding(name: string): string {
	let { length } = name;
	while (length > 0 && '. '.includes(name.charAt(length - 1))) length--;
	return name.slice(0, length);
}
