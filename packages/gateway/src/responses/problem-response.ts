import { isFlotillaError } from 'flotilla';
import { problemHeaders } from '../problem.ts';
import type { RequestContext, ResponseHeaders } from '../request-context.ts';

/** Responds to an error with a problem document or in the form of the app, or breaks off a response that has begun. Never throws. */
export function respondWithProblem(context: RequestContext, error: unknown): void {
	const problem = context.recordProblem(error);
	const { operation, reachable, request, response, tokens, errors } = context;
	if (response.headersSent) {
		// The client must not take a part for the whole.
		response.destroy();
		return;
	}
	const hadToken = Boolean(tokens.inHeaders(request.headers));
	const { allow, retryAfterMs } = isFlotillaError(error) ? error.details : {};
	const headers: ResponseHeaders = {
		'cache-control': 'no-store',
		...problemHeaders(problem, operation ?? reachable, { scheme: tokens.scheme, hadToken }),
	};
	if (typeof allow === 'string') headers.allow = allow;
	if (typeof retryAfterMs === 'number') {
		headers['retry-after'] = String(Math.ceil(retryAfterMs / 1_000));
	}
	try {
		const shown = errors.responseOf(problem, request, operation);
		context.respond(shown.status, Object.assign(headers, shown.headers), shown.body);
	} catch (cause) {
		// For example, a scope that no header can hold.
		context.hiddenCause = cause;
		response.destroy();
	}
}
