import type { Http2ServerResponse } from 'node:http2';
import { deprecationHeaders } from '../deprecation.ts';
import type { RequestContext } from '../request-context.ts';
import { framed } from './frames.ts';
import { connectErrorOf, type GrpcStatus, trailersOf } from './status.ts';

const withTrailers = { waitForTrailers: true, sendDate: false };

/** Sends the headers of a response of gRPC, unless it has begun. Returns false when the client has left. */
export function begin(context: RequestContext): boolean {
	const { stream } = context.response as unknown as Http2ServerResponse;
	if (stream.closed) return false;
	if (stream.headersSent) return true;
	stream.respond(headersOf(context, 'application/grpc'), withTrailers);
	return true;
}

/** Sends a message. Returns whether the client takes more at once. */
export function send(context: RequestContext, message: Uint8Array): boolean {
	return begin(context) && context.response.write(framed(message));
}

/** Ends a response of gRPC; without a status, it has succeeded. */
export function end(context: RequestContext, status?: GrpcStatus): void {
	const { response } = context;
	if (response.destroyed) return;
	if (response.headersSent) response.addTrailers(trailersOf(status));
	else {
		// "Trailers-Only": clients never retry a call once they have seen headers without a status.
		const list = [
			...headersOf(context, 'application/grpc'),
			...Object.entries(trailersOf(status)).flat(),
		];
		const { stream } = response as unknown as Http2ServerResponse;
		if (!stream.closed) stream.respond(list, { endStream: true });
	}
	response.end();
}

/** Answers as Connect does. */
export function endWithJson(context: RequestContext, body: unknown, httpStatus = 200): void {
	const headers = [...headersOf(context, 'application/json'), 'cache-control', 'no-store'];
	context.response.writeHead(httpStatus, headers).end(JSON.stringify(body));
}

/** Reports a problem as Connect does. */
export function refuseWithJson(context: RequestContext, status: GrpcStatus): void {
	const { response } = context;
	if (response.destroyed) return;
	if (status.retryAfterMs !== undefined)
		response.setHeader('retry-after', Math.ceil(status.retryAfterMs / 1_000));
	const { body, httpStatus } = connectErrorOf(status);
	endWithJson(context, body, httpStatus);
}

/** Names and values in turn, which Node.js sends without copying them. */
function headersOf(
	{ headers, isReplay, operation, response }: RequestContext,
	type: string,
): string[] {
	const list = ['content-type', type];
	for (const name in headers) list.push(name, headers[name] as string);
	if (isReplay) list.push('idempotency-replayed', 'true');
	const seen = response.getHeader('flotilla-seen');
	if (seen !== undefined) list.push('flotilla-seen', String(seen));
	if (operation?.deprecated)
		list.push(...Object.entries(deprecationHeaders(operation.deprecated)).flat());
	return list;
}
