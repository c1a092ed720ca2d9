import type { Operation } from '../contract/compile-operations.ts';
import type { Issue } from '../contract/schema.ts';
import { CodedError } from '../errors/coded-error.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import type { Effect } from '../errors/flotilla-error.ts';

/** Creates an error of the client itself. */
export function failure(
	code: ErrorCode,
	effect: Effect,
	{ address }: Operation,
	text: string,
	more: { readonly details?: Readonly<Record<string, unknown>>; readonly cause?: unknown } = {},
): CodedError {
	const details = { operation: address, ...more.details };
	const cause = more.cause === undefined ? {} : { cause: more.cause };
	return new CodedError(code, text, { effect, details, ...cause });
}

/** The possible effect of a call without a response. */
export function effectIfLost({ kind }: Operation): Effect {
	return kind === 'query' ? 'none' : 'unknown';
}

export const UNSURE = 'Retry with the same idempotency key: the command cannot take effect twice.';

export function lost(operation: Operation, cause?: unknown): CodedError {
	const text = `The connection to the gateway failed before ${operation.address} responded. ${UNSURE}`;
	return failure('FLOTILLA_CONNECTION_LOST', effectIfLost(operation), operation, text, { cause });
}

/** The error for a response that does not match this version of the contract. */
export function mismatch(
	operation: Operation,
	what: string,
	issues?: readonly Issue[],
): CodedError {
	const text = `${what} of ${operation.address} does not match the contract. The client or the server is outdated.`;
	const details = issues === undefined ? {} : { issues };
	const more = { details };
	return failure('FLOTILLA_OUTPUT_INVALID', effectIfLost(operation), operation, text, more);
}

/** The error for a response that exceeds the client's memory limit. */
export function tooLarge(operation: Operation): CodedError {
	const text = `The response of ${operation.address} is too large for this client. Request less data at once.`;
	return failure('FLOTILLA_BODY_TOO_LARGE', effectIfLost(operation), operation, text);
}

/** Statuses with which proxies report that they cannot reach the gateway. */
const UNREACHED: readonly number[] = [502, 503, 504];

/** The error for a response that did not come from a gateway, but from a proxy or another server. */
export function notFromGateway(operation: Operation, status: number): CodedError {
	const cause = `Another server or a proxy responded with the status ${status}.`;
	if (UNREACHED.includes(status)) return lost(operation, cause);
	const text = `${operation.address} got no response from a gateway. ${cause} Check the address and the proxies in between.`;
	const more = { details: { status } };
	return failure('FLOTILLA_HTTP_FAILED', effectIfLost(operation), operation, text, more);
}

/** The gateway's format for errors: problem details (RFC 9457). */
interface Problem {
	readonly type: string;
	readonly detail: string;
	readonly status: number;
	readonly code: string;
	readonly requestId: string;
	readonly effect: Effect;
	readonly errors?: readonly Issue[];
	readonly data?: unknown;
}

const EFFECTS: readonly unknown[] = ['none', 'unknown', 'done'];

export function isProblem(value: unknown): value is Problem {
	if (typeof value !== 'object' || value === null) return false;
	const { type, code, effect } = value as Partial<Problem>;
	return typeof type === 'string' && typeof code === 'string' && EFFECTS.includes(effect);
}

/** Whether the contract of the operation declares the problem. */
export function isDeclared({ address }: Operation, { type, code }: Problem): boolean {
	return type === `urn:flotilla:error:${address}/${code}`;
}

/** Converts a problem of the platform. This version may not know its code. */
export function errorOf({ address }: Operation, problem: Problem): CodedError {
	const { code, detail, effect, status, requestId, errors } = problem;
	const issues = errors === undefined ? {} : { issues: errors };
	const details = { operation: address, status, requestId, ...issues };
	return new CodedError(code, String(detail), { effect, details });
}

/** The same error with an unknown effect, because an earlier attempt may have taken effect. */
export function uncertain(error: unknown): unknown {
	if (!isPlatformError(error) || error.effect !== 'none') return error;
	const text = `${error.message.slice(error.code.length + 2)} ${UNSURE}`;
	return new CodedError(error.code, text, {
		effect: 'unknown',
		details: error.details,
		cause: error,
	});
}

/** Whether the value is already an error of the platform. */
export function isPlatformError(error: unknown): error is CodedError {
	return (error as Partial<CodedError> | undefined)?.['~flotilla'] === 'error';
}
