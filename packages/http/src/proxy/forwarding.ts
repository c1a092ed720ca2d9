import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';
import { isFlotillaError } from 'flotilla';
import type { HeaderFields } from '../header-filter.ts';
import type { Bound } from '../rejections.ts';

/** The head of a request to an upstream server. */
export interface ForwardedRequest {
	readonly method: string;
	/** With its query. */
	readonly path: string;
	/** The result of `forwardableHeaders`, and the headers that the proxy adds. */
	readonly headers: HeaderFields;
	readonly upgrade: 'websocket' | null;
}

/** A request to forward, and the policy for it. */
export interface Forwarding {
	readonly request: IncomingMessage;
	readonly response: ServerResponse;
	readonly head: ForwardedRequest;
	/** The body, if all of it has been read. Otherwise it is streamed from `request`. */
	readonly body?: Buffer | undefined;
	/** The largest streamed body. Unlimited by default. */
	readonly bodyBytes?: Bound;
	/** Passes on the chunks of a streamed body, and may observe them. */
	readonly tap?: ((chunks: AsyncIterable<Buffer>) => AsyncIterable<Buffer>) | undefined;
	/** The servers that can take the request, such as `http://10.0.0.9:3000`. At least one. */
	readonly origins: readonly string[];
	/** Picks one of the origins that are neither tried nor ejected. The first by default. */
	readonly choose?: (candidates: readonly string[]) => string;
	/** The time until the response must begin, for all attempts together. Each chunk of a streamed body restarts it. */
	readonly timeoutMs: number;
	/** No further origin is tried after this time. Unlimited by default. */
	readonly failoverMs?: number;
	/** Whether a GET or HEAD that may have arrived is sent once more. */
	readonly retriesReads?: boolean;
	/** Recognises the response of another proxy that could not reach its server, which counts as a failed connection. */
	readonly isUnreachable?: (headers: IncomingHttpHeaders) => boolean;
	/** Turns the end-to-end headers of the response into those for the client. */
	readonly responseHeaders: (headers: HeaderFields, origin: string) => HeaderFields;
	/** Called after the head of the response was written. */
	readonly onResponse?: (headers: HeaderFields) => void;
	/** Called if the server breaks off a response that has begun. The client then loses its connection. */
	readonly onBroken?: (reason: string) => void;
}

/** Whether `forward` failed because of an upstream server, rather than the client. The message names the server. */
export function isUpstreamFailure(error: unknown): boolean {
	return (
		isFlotillaError(error, 'FLOTILLA_UPSTREAM_FAILED') ||
		isFlotillaError(error, 'FLOTILLA_OVERLOADED') ||
		isFlotillaError(error, 'FLOTILLA_DEADLINE_EXCEEDED')
	);
}
