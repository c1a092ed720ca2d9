import { FlotillaError, isFlotillaError } from 'flotilla';
import { GraphQLError } from 'graphql';
import { fixedLimits } from '../limits.ts';
import { isBug, problemOf } from '../problem.ts';
import type { RequestContext } from '../request-context.ts';
import type { Failure, Outcome } from './execution.ts';

/** A document may repeat a field hundreds of times. */
const LOCATIONS_MAX = 10;

/** The response for an outcome, with its errors as clients may see them. Notes the first one for the log. */
export function shownOutcome({ data, failures }: Outcome, context: RequestContext): unknown {
	if (failures.length === 0) return { data };
	return { errors: failures.map((failure) => shownFailure(failure, context)), data };
}

/** The outcome of a request that was rejected before its execution. */
export function rejectedWith(errors: readonly unknown[]): Outcome {
	return { failures: errors.map((cause) => ({ cause })) };
}

function shownFailure({ cause, nodes, path }: Failure, context: RequestContext): unknown {
	const isOfDocument = cause instanceof GraphQLError;
	const error = isOfDocument
		? new FlotillaError('FLOTILLA_REQUEST_MALFORMED', cause.message)
		: cause;
	const problem = problemOf(error, context.id, undefined);
	context.problemCode ??= problem.code;
	if (isBug(problem.status) && !isFlotillaError(error)) context.hiddenCause = error;
	const { code, effect, data, errors } = problem;
	const { retryAfterMs } = isFlotillaError(error) ? error.details : {};
	// The token knows its line. The library would search the document for it.
	const locations = nodes?.slice(0, LOCATIONS_MAX).map(({ loc }) => ({
		line: loc?.startToken.line,
		column: loc?.startToken.column,
	}));
	return {
		message: isOfDocument ? cause.message.slice(0, fixedLimits.graphqlErrorLength) : problem.detail,
		locations: (isOfDocument && cause.locations?.slice(0, LOCATIONS_MAX)) || locations,
		path,
		extensions: { code, effect, data, errors, retryAfterMs },
	};
}
