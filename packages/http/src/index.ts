/**
 * The small parts that every HTTP server of Flotilla shares. This entry point loads no third-party code.
 *
 * @module
 */

export { ambiguityOf, traversalOf } from './ambiguous-path.ts';
export { Budget, type Claim, type Client, type Holder } from './budget.ts';
export { type Drainable, drained } from './drained.ts';
export {
	endToEndHeaders,
	forwardableHeaders,
	type HeaderFields,
	writableHeaders,
} from './header-filter.ts';
export { nodeHttp } from './node-http.ts';
export { type Bound, malformed, tooLarge, unsupported } from './rejections.ts';
export { hasBody, isHandshake, malformedHead, type RequestHead } from './request-head.ts';
export { retryAfterMsOf } from './retry-after.ts';
export { takeWholeBody } from './whole-body.ts';
