import type { Http2ServerResponse } from 'node:http2';
import { GrpcCall, type GrpcStatus } from '@flotilla/http/grpc';
import { deprecationHeaders, reportDeprecation } from '../deprecation.ts';
import type { RequestContext } from '../request-context.ts';
import { connectErrorOf } from './problem-status.ts';

/** Treats an HTTP/2 request as a gRPC call, whose response has the headers of the gateway. */
export function grpcCallOf(context: RequestContext): GrpcCall {
	const response = context.response as unknown as Http2ServerResponse;
	return new GrpcCall(response, { metadata: () => headersOf(context) });
}

/** Responds as Connect does. */
export function endWithJson(context: RequestContext, body: unknown, httpStatus = 200): void {
	const { operation } = context;
	if (operation !== undefined) reportDeprecation(operation, context.response);
	const headers = { 'content-type': 'application/json', 'cache-control': 'no-store' };
	context.respond(httpStatus, headers, JSON.stringify(body));
}

/** Reports a problem as Connect does. */
export function rejectWithJson(context: RequestContext, status: GrpcStatus): void {
	const { response } = context;
	if (response.destroyed) return;
	if (status.retryAfterMs !== undefined)
		response.setHeader('retry-after', Math.ceil(status.retryAfterMs / 1_000));
	const { body, httpStatus } = connectErrorOf(status);
	endWithJson(context, body, httpStatus);
}

/** Names and values in turn. */
function headersOf({ headers, isReplay, operation, response }: RequestContext): string[] {
	const list: string[] = [];
	for (const name in headers) list.push(name, headers[name] as string);
	if (isReplay) list.push('idempotency-replayed', 'true');
	const seen = response.getHeader('flotilla-seen');
	if (seen !== undefined) list.push('flotilla-seen', String(seen));
	if (operation?.deprecated)
		list.push(...Object.entries(deprecationHeaders(operation.deprecated)).flat());
	return list;
}
