import { type DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import { type ErrorCode, errorTable } from '../errors/error-table.ts';
import { withCauses } from '../errors/error-text.ts';
import { type FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { isRecordedError } from '../errors/recorded-errors.ts';
import type { LogLevel } from '../host/logs.ts';
import { stackOf } from './failure.ts';
import { isAdmissionRejection } from './retry.ts';

const bugs: ReadonlySet<string> = new Set<ErrorCode>([
	'FLOTILLA_HANDLER_FAILED',
	'FLOTILLA_OUTPUT_INVALID',
	'FLOTILLA_NONDETERMINISTIC_RETRY',
]);

export function logLevelOf(error: DeclaredError | FlotillaError): LogLevel {
	if (isAdmissionRejection(error) || error.code === 'FLOTILLA_WRONG_SHARD') return 'debug';
	if (isDeclaredError(error) || error.code === 'FLOTILLA_CANCELLED') return 'info';
	return bugs.has(error.code) ? 'error' : 'warn';
}

export function logFieldsOf({
	code,
	message,
	effect,
	cause,
}: DeclaredError | FlotillaError): Record<string, unknown> {
	const fields: Record<string, unknown> = { effect, error: message };
	if (bugs.has(code) && cause !== undefined) fields.stack = stackOf(cause);
	return fields;
}

/** Returns the bug behind a failure that is neither declared, nor the caller's mistake, nor a reason to retry. */
export function bugIn(error: DeclaredError | FlotillaError, isRemote: boolean): unknown {
	if (isDeclaredError(error)) return undefined;
	const { code, cause } = error;
	if (errorTable[code]?.status !== 500 || isRecordedError(code)) return undefined;
	// The saga has reported the error of its step.
	if (code === 'FLOTILLA_SAGA_FAILED') return undefined;
	// Another process has reported its own failure. Only the caller sees that a response does not fit its contract.
	const root = withCauses(error).at(-1);
	const isReceived = isRemote && isFlotillaError(root) && errorTable[root.code]?.status === 500;
	if (isReceived && code !== 'FLOTILLA_OUTPUT_INVALID') return undefined;
	return code === 'FLOTILLA_HANDLER_FAILED' && cause !== undefined ? cause : error;
}
