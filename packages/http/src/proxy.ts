/**
 * A reverse proxy to HTTP/1.1 servers, on undici. Check each request with `malformedHead` and `ambiguityOf` of the main
 * entry point before you forward it.
 *
 * @module
 */

export { Forwarder, type ForwarderOptions } from './proxy/forwarder.ts';
export {
	type ForwardedRequest,
	type Forwarding,
	isUpstreamFailure,
} from './proxy/forwarding.ts';
