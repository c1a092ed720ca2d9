import { isRetried } from '../call/retry.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { isPlatformError } from './failure.ts';

const TEMPORARY: readonly string[] = [
	'FLOTILLA_OVERLOADED',
	'FLOTILLA_DEADLINE_EXCEEDED',
	'FLOTILLA_EXTERNAL_FAILED',
	// A proxy's error page while the gateway restarts, or the login page of a network.
	'FLOTILLA_HTTP_FAILED',
] satisfies ErrorCode[];

/** Whether the same call may succeed after a backoff. This includes the errors that a call retries at once. */
export function isTemporary(error: unknown): boolean {
	return (
		isPlatformError(error) && (isRetried(error.code as ErrorCode) || TEMPORARY.includes(error.code))
	);
}
