import type { ErrorCode } from './error-table.ts';
import { withCauses } from './error-text.ts';
import { isFlotillaError } from './flotilla-error.ts';

/** Errors that follow from the idempotency key of a call, or from its record. Each retry has the same key. */
const decidedByKey: ReadonlySet<ErrorCode> = new Set<ErrorCode>([
	'FLOTILLA_EXTERNAL_IN_DOUBT',
	'FLOTILLA_IDEMPOTENCY_KEY_EXPIRED',
	'FLOTILLA_IDEMPOTENCY_KEY_INVALID',
	'FLOTILLA_IDEMPOTENCY_KEY_REUSED',
	'FLOTILLA_NONDETERMINISTIC_RETRY',
	'FLOTILLA_RESULT_ERASED',
	'FLOTILLA_SAGA_COMPENSATED',
	'FLOTILLA_SAGA_TERMINATED',
]);

/**
 * Whether a retry of the work would get the same error, or would repeat an effect that nothing deduplicates. Errors that
 * an update, a setting or the end of an outage can heal are not among them.
 */
export function mustNotRepeat(error: unknown): boolean {
	return withCauses(error).some(
		(one) =>
			isFlotillaError(one) && (one.details.mustNotRepeat === true || decidedByKey.has(one.code)),
	);
}
