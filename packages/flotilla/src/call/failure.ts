import type { DeclaredErrorType, Operation } from '../contract/compile-operations.ts';
import { DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import type { Checked, Issue } from '../contract/schema.ts';
import { checkNow } from '../contract/schema.ts';
import { withoutSecrets } from '../contract/secret-fields.ts';
import { withoutLoss } from '../contract/union-values.ts';
import { wireForm } from '../contract/wire-form.ts';
import { type ErrorCode, errorTable, isErrorCode } from '../errors/error-table.ts';
import { receivedCauses, stringOf, withCauses } from '../errors/error-text.ts';
import { type Effect, FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import { mustNotRepeat } from '../errors/must-not-repeat.ts';
import { bareMessage } from '../transport/error-body.ts';
import type { CallContext } from './call-context.ts';

/**
 * Converts an error of a handler to the error for the caller: a declared error stays as it is, an error
 * of the platform gets the effect for this operation, and everything else is a bug.
 *
 * @param wire Whether the data of a declared error is returned in wire form.
 */
export function failureOf(
	call: CallContext,
	thrown: unknown,
	wire = false,
): DeclaredError | FlotillaError {
	const { operation } = call;
	if (isDeclaredError(thrown) && thrown.operation === operation.address) {
		return checkedDeclaredError(call, thrown, wire);
	}
	if (isFlotillaError(thrown) && isErrorCode(thrown.code)) {
		if (thrown.details.operation === operation.address) return withExternalEffects(thrown, call);
		// A tenant travels with the call, so every caller further up lacks it too.
		if (passesOn(thrown.code) || thrown.details.lacksTenant) return withEffect(thrown, call);
	}
	return handlerFailed(call, thrown);
}

/** The error for an input or output that does not match its schema. */
export function invalid(
	code: 'FLOTILLA_INPUT_INVALID' | 'FLOTILLA_OUTPUT_INVALID',
	operation: Operation,
	/** The subject of the message: `The input`, `The output`, ... */
	what: string,
	found: readonly Issue[],
	effect: Effect = 'none',
): FlotillaError {
	const { address } = operation;
	const issues = code === 'FLOTILLA_OUTPUT_INVALID' ? withoutSecrets(operation, found) : found;
	const named = issues
		.slice(0, 3)
		.map(({ path, message }) => `${path || '(the whole value)'}: ${message}`);
	const more = issues.length > 3 ? ` and ${issues.length - 3} more` : '';
	const message = `${what} of ${address} is invalid: ${named.join('; ')}${more}.`;
	const details = { operation: address, issues: issues.slice(0, 100) };
	return new FlotillaError(code, message, { effect, details });
}

/**
 * The error for a handler that called a command with another input than on an earlier attempt. The callee only
 * sees that a key, which was derived for the handler, is used again. Returns other errors unchanged.
 */
export function explainKeyReuse({ inner, operation }: CallContext, error: unknown): unknown {
	if (inner === undefined || !isFlotillaError(error, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED'))
		return error;
	const { address } = operation;
	if (error.details.operation !== address) return error;
	const message = `${inner.calledBy} ran again, and now called ${address} with another input. The first call may have taken effect; this one did not run.`;
	const details = { operation: inner.calledBy, called: address };
	return new FlotillaError('FLOTILLA_NONDETERMINISTIC_RETRY', message, { details, cause: error });
}

function handlerFailed(call: CallContext, thrown: unknown): FlotillaError {
	const { address } = call.operation;
	return new FlotillaError('FLOTILLA_HANDLER_FAILED', `${address} failed.`, {
		effect: effectSoFar(call, thrown),
		// A caller in another process gets the details, but the cause only as a text.
		details: { operation: address, ...(mustNotRepeat(thrown) && { mustNotRepeat: true }) },
		cause: thrown,
	});
}

function checkedDeclaredError(
	call: CallContext,
	thrown: DeclaredError,
	wire: boolean,
): DeclaredError | FlotillaError {
	const { operation } = call;
	const type = operation.errors.get(thrown.code);
	const checked = type && checkedAtOnce(type, thrown.data);
	if (checked !== undefined && checked.issues === undefined) {
		const data = wire && type ? wireForm(type.data, thrown.data, checked.value) : checked.value;
		return new DeclaredError(operation.address, thrown.code, data);
	}
	// The contract declared it when it was recorded.
	if (call.command !== undefined && call.command.source !== 'handler') return thrown;
	if (checked === undefined) return handlerFailed(call, thrown);
	const what = `The data of the error '${thrown.code}'`;
	const effect = effectSoFar(call, undefined);
	return invalid('FLOTILLA_OUTPUT_INVALID', operation, what, checked.issues, effect);
}

function checkedAtOnce(type: DeclaredErrorType, data: unknown): Checked {
	try {
		return withoutLoss(type.data, data, checkNow(type.data, data));
	} catch (error) {
		return { issues: [{ path: '', message: `its schema threw ${stackOf(error)}` }] };
	}
}

/** A thrown value as text for a log, with the causes of an error. */
export function stackOf(thrown: unknown): string {
	try {
		// The message of a failed `fetch` says nothing; its cause does.
		return withCauses(thrown)
			.map((one) => stringOf((one as Partial<Error> | undefined)?.stack ?? one))
			.concat(receivedCauses(thrown))
			.join('\nCaused by: ');
	} catch {
		return 'an unprintable value';
	}
}

/** Whether an error means the same to every caller further up: retry later, with a token, or never. */
function passesOn(code: ErrorCode): boolean {
	if (code === 'FLOTILLA_NONDETERMINISTIC_RETRY' || code === 'FLOTILLA_CONFIGURATION') return true;
	if (code === 'FLOTILLA_TRANSACTION_TOO_LARGE' || code === 'FLOTILLA_EXTERNAL_IN_DOUBT')
		return true;
	// Tokens come from the caller.
	if (code === 'FLOTILLA_POSITION_INVALID' || code === 'FLOTILLA_POSITION_EXPIRED') return true;
	return [401, 499, 503, 504].includes(errorTable[code].status);
}

/** An error about this call knows the outcome of its transaction, but not which commands its handler has called. */
function withExternalEffects(error: FlotillaError, { command }: CallContext): FlotillaError {
	const hasOthers = command !== undefined && command.externalEffects > 0;
	return error.effect === 'none' && hasOthers ? restated(error, 'unknown') : error;
}

/**
 * Corrects the effect of an error that a handler or a middleware throws in the operation's name, such as that
 * of a recursive call. `failureOf` trusts such an error, because it may be the recorded outcome of an earlier attempt.
 */
export function thrownByUser(call: CallContext, thrown: unknown): unknown {
	if (!isFlotillaError(thrown) || !isErrorCode(thrown.code)) return thrown;
	if (thrown.details.operation !== call.operation.address) return thrown;
	return restated(thrown, effectSoFar(call, thrown));
}

function restated(error: FlotillaError, effect: Effect): FlotillaError {
	if (effect === error.effect) return error;
	const { code, details, cause } = error;
	return new FlotillaError(code, bareMessage(error), { effect, details, cause });
}

function withEffect(error: FlotillaError, call: CallContext): FlotillaError {
	const effect = effectSoFar(call, error);
	if (effect === error.effect) return error;
	const message = `${call.operation.address} failed: ${bareMessage(error)}`;
	return new FlotillaError(error.code, message, { effect, details: error.details, cause: error });
}

/** The possible effect of a call that fails now. */
export function effectSoFar(call: CallContext, thrown: unknown): Effect {
	const { command, operation } = call;
	if (command === undefined) return 'none';
	if (command.effect !== 'none') return command.effect;
	const elsewhere =
		command.externalEffects > 0 || (isFlotillaError(thrown) && thrown.effect !== 'none');
	if (elsewhere) return 'unknown';
	// Without a transaction, only the handler knows what it has done.
	return operation.idempotent ? 'unknown' : 'none';
}
