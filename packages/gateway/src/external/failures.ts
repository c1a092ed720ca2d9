import { FlotillaError } from 'flotilla';
import type { Operation } from 'flotilla/internal';

/** A response that is neither a result nor a declared error. */
export interface Unsuccessful {
	/** `rejected`: a retry would get the same. `busy`: the server has not begun. `failed`: it may have. */
	readonly kind: 'rejected' | 'busy' | 'failed';
	/** The HTTP status, or the name of the gRPC status. */
	readonly status: number | string;
	/** The body, or the message of the status. */
	readonly body: string;
	readonly retryAfterMs?: number | undefined;
	/** Set if a rejected request may have taken effect, as one that was redirected. */
	readonly isUncertain?: boolean;
}

const KEPT_BODY_LENGTH = 2_048;

/** The body stays out of the message, because messages are logged and a body may have personal data. */
export function externalError(
	{ address }: Operation,
	{ kind, status, body, retryAfterMs, isUncertain }: Unsuccessful,
): FlotillaError {
	const code = kind === 'rejected' ? 'FLOTILLA_EXTERNAL_REJECTED' : 'FLOTILLA_EXTERNAL_FAILED';
	return new FlotillaError(code, `${address} got the status ${status}.`, {
		effect: kind === 'failed' || isUncertain ? 'unknown' : 'none',
		details: {
			status,
			body: body.slice(0, KEPT_BODY_LENGTH),
			...(retryAfterMs !== undefined && { retryAfterMs }),
		},
	});
}

/** @param problem Completes "The response". */
export function unreadableResponse(
	{ address }: Operation,
	problem: string,
	cause?: unknown,
): FlotillaError {
	return new FlotillaError('FLOTILLA_OUTPUT_INVALID', `The response of ${address} ${problem}.`, {
		cause,
	});
}

export function tooLargeResponse(operation: Operation, bytesMax: number): FlotillaError {
	return unreadableResponse(operation, `has more than ${bytesMax} bytes (option 'responseBytes')`);
}
