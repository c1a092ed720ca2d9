import { FlotillaError } from 'flotilla';
import { fixedLimits } from '../limits.ts';
import type { RequestContext } from '../request-context.ts';

/** All gateways use one name, because a loop through a load balancer reaches other instances. */
const NAME = 'flotilla';

/**
 * The header `CDN-Loop` (RFC 8586) for the next hop: that of the request, and an entry for this gateway. `Via` would
 * serve too, but makes servers such as nginx stop compressing.
 *
 * @param address The path of the route, such as `/erp/*`.
 * @throws {FlotillaError} `FLOTILLA_PROXY_LOOP`: the request has passed too many proxy routes. Its effect is `unknown`,
 *   because services and mirrors may have received it at the earlier hops.
 */
export function nextCdnLoop(context: RequestContext, address: string): string {
	const given = String(context.request.headers['cdn-loop'] ?? '');
	if (given === '') return NAME;
	const hops = given.split(',').filter((entry) => entry.trim() === NAME).length;
	if (hops >= fixedLimits.proxyHops) {
		const message = `The route ${address} did not forward a request that has already passed ${hops} proxy routes.`;
		const error = new FlotillaError('FLOTILLA_PROXY_LOOP', message);
		context.hiddenCause = error.message;
		throw error;
	}
	return `${given}, ${NAME}`;
}
