import type { GrpcStatus } from '@flotilla/http/grpc';
import type { RequestContext } from '../request-context.ts';
import { connectErrorOf } from './problem-status.ts';

/** Responds as Connect does. */
export function endWithJson(context: RequestContext, body: unknown, httpStatus = 200): void {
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
