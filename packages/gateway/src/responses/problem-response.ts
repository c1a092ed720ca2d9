import { isFlotillaError } from 'flotilla';
import { bearerTokenOf } from '../credentials/credentials.ts';
import { problemHeaders } from '../problem.ts';
import type { RequestContext, ResponseHeaders } from '../request-context.ts';

/** Responds to an error with a problem document, or breaks off a response that has begun. Never throws. */
export function respondWithProblem(context: RequestContext, error: unknown): void {
	const problem = context.recordProblem(error);
	const { operation, reachable, request, response } = context;
	if (response.headersSent) {
		// The client must not take a part for the whole.
		response.destroy();
		return;
	}
	const hadToken = bearerTokenOf(request.headers.authorization) !== undefined;
	const { allow, retryAfterMs } = isFlotillaError(error) ? error.details : {};
	const headers: ResponseHeaders = {
		'content-type': 'application/problem+json',
		'cache-control': 'no-store',
		...problemHeaders(problem, operation ?? reachable, hadToken),
	};
	if (typeof allow === 'string') headers.allow = allow;
	if (typeof retryAfterMs === 'number') {
		headers['retry-after'] = String(Math.ceil(retryAfterMs / 1_000));
	}
	try {
		context.respond(problem.status, headers, JSON.stringify(problem));
	} catch (cause) {
		// For example, a scope that no header can hold.
		context.hiddenCause = cause;
		response.destroy();
	}
}
