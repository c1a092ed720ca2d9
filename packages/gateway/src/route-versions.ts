import { malformed } from '@flotilla/http';
import type { Serve } from './route-table.ts';
import type { Route } from './routes.ts';

/**
 * Serves the versions of one route by the header that names them. A request without it gets the oldest, because its client
 * was written before the others.
 *
 * @param routes The oldest first.
 */
export function serveVersions(routes: readonly Route[], serverOf: (route: Route) => Serve): Serve {
	const servers = new Map(routes.map((route) => [route.http.versionHeader?.[1], serverOf(route)]));
	const [oldest] = servers.values();
	const [name] = routes[0]?.http.versionHeader ?? [];
	if (name === undefined) return oldest as Serve;
	const key = name.toLowerCase();
	const message = `The header ${name} names no version of this route. It has: ${[...servers.keys()].join(', ')}.`;
	return (context, fields) => {
		const wanted = context.request.headers[key];
		const serve = wanted === undefined ? oldest : servers.get(String(wanted));
		return serve === undefined ? malformed(message) : serve(context, fields);
	};
}
