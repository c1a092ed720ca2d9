import type { Operation } from '../contract/compile-operations.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { type FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';

/** A failed attempt of a call between instances. */
export interface FailedAttempt {
	readonly code: ErrorCode;
	/** The number of attempts so far. */
	readonly attempts: number;
	readonly attemptsMax: number;
	/** Time until the caller stops waiting. */
	readonly remainingMs: number;
	/** Time until the next attempt. */
	readonly waitMs: number;
	/** Whether the caller has already received a part of the response. */
	readonly hasResponse: boolean;
	/** Whether the error comes from a call that the operation made itself. */
	readonly isNested: boolean;
}

/**
 * Whether a call may be retried with another instance.
 *
 * A retry is always safe: queries change nothing, all attempts of a command share one idempotency key,
 * and commands without a record are idempotent by declaration. An overloaded instance gets no retries,
 * because they would add to its load. Nor do errors from further down: they were retried there, and
 * retries at each level would multiply.
 */
export function mayRetry(failed: FailedAttempt): boolean {
	const { code, attempts, attemptsMax, remainingMs, waitMs, hasResponse, isNested } = failed;
	if (hasResponse || isNested || attempts >= attemptsMax || waitMs >= remainingMs) return false;
	return isRetried(code);
}

/** Whether the error concerns only one instance, so that another one may succeed. */
export function isRetried(code: ErrorCode): boolean {
	return retried.has(code);
}

/** Whether the error comes from another operation, which this one called. */
export function isNested({ address }: Operation, { details }: FlotillaError): boolean {
	return details.operation !== undefined && details.operation !== address;
}

/** Whether admission control has rejected a request. An overloaded process logs a summary instead of a warning for each. */
export function isAdmissionRejection(error: unknown): boolean {
	return isFlotillaError(error, 'FLOTILLA_OVERLOADED') && 'resource' in error.details;
}

/** Whether the called instance itself has rejected the call before it began, because it is overloaded. */
export function isShed(operation: Operation, error: FlotillaError): boolean {
	const { code, effect, details } = error;
	if (code !== 'FLOTILLA_OVERLOADED' || effect !== 'none') return false;
	return details.retryAfterMs !== undefined && !isNested(operation, error);
}

/** Errors of one instance. Others may be healthy, for example when only this one has lost its database. */
const retried: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
	'FLOTILLA_UNAVAILABLE',
	'FLOTILLA_CONNECTION_LOST',
	'FLOTILLA_DATABASE_UNAVAILABLE',
	'FLOTILLA_COMMIT_UNKNOWN',
	'FLOTILLA_ATOMIC_ABORTED',
]);
