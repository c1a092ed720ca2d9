import type { CallContext } from '../call/call-context.ts';
import { failureOf, invalid } from '../call/failure.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import { checkWhole } from '../contract/union-values.ts';
import { storedForm } from '../contract/wire-form.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { type Effect, FlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import { compensated, terminated } from './deferred-results.ts';
import {
	type IdempotencyRecord,
	ofUnknownTenant,
	signedIn,
	wasErased,
} from './idempotency-store.ts';

/** The outcome of a command that returned a result. */
export const succeeded = 'answer';

/** The record of a result, which must match the contract. */
export async function recordOfResult(
	call: CallContext,
	inputDigest: string,
	result: unknown,
): Promise<IdempotencyRecord> {
	const { output, address } = call.operation;
	if (isDeclaredError(result)) {
		throw new TypeError(`${address} returned the error '${result.code}': write \`throw\` instead.`);
	}
	if (output === undefined) return { inputDigest, outcome: succeeded, value: undefined };
	const checked = await checkWhole(output, result);
	if (checked.issues !== undefined) {
		const isOfTransaction = call.command?.state === 'pending';
		if (isOfTransaction && result === undefined) throw missingResult(call.operation);
		const what = isOfTransaction ? 'The value that `tx` returns as the output' : 'The output';
		throw invalid('FLOTILLA_OUTPUT_INVALID', call.operation, what, checked.issues);
	}
	if (call.command !== undefined) call.command.checkedOutput = { value: checked.value };
	const value = checkedLength(call.operation, storedForm(output, result, checked.value));
	return { inputDigest, outcome: succeeded, value };
}

/** The record of an error that the contract of the command declares. */
export function recordOfError(
	call: CallContext,
	inputDigest: string,
	error: DeclaredError,
): IdempotencyRecord {
	const failure = failureOf(call, error);
	if (!isDeclaredError(failure)) throw failure;
	return { inputDigest, outcome: error.code, value: checkedLength(call.operation, error.data) };
}

/** @throws {FlotillaError} `FLOTILLA_IDEMPOTENCY_KEY_REUSED`: the record belongs to another input. */
export function checkSameInput(
	call: CallContext,
	record: IdempotencyRecord,
	inputDigest: string,
): void {
	if (record.inputDigest === inputDigest) return;
	const message = `The idempotency key '${call.idempotencyKey}' was already used for ${call.operation.address} with another input.`;
	throw errorOf(call.operation, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED', message, 'none');
}

/** Returns the result, or throws the error, that a record holds. */
export function responseOf(
	call: CallContext,
	record: IdempotencyRecord,
	source: 'record' | 'saga',
): unknown {
	const { command, operation } = call;
	const withheld = withheldResponse(call, record);
	if (withheld !== undefined) throw withheld;
	const isResult = record.outcome === succeeded;
	if (command !== undefined) {
		command.adopt(isResult ? 'done' : 'none');
		command.source = source;
	}
	if (isResult) return record.value;
	throw new DeclaredError(operation.address, record.outcome, record.value);
}

/** The error for a caller that cannot prove that it made an earlier attempt, which may have taken effect. */
export function unauthenticated({ operation }: CallContext, message: string): FlotillaError {
	return errorOf(operation, 'FLOTILLA_UNAUTHENTICATED', message, 'unknown');
}

/** The error for a record that has no response for this caller. */
function withheldResponse(
	call: CallContext,
	{ outcome, value }: IdempotencyRecord,
): FlotillaError | undefined {
	const { operation } = call;
	const { address } = operation;
	switch (outcome) {
		case signedIn:
			return unauthenticated(
				call,
				'The command was sent with a token before, and now without one.',
			);
		case ofUnknownTenant: {
			// Running the command could repeat it, and replaying the response could show it to another tenant.
			const message =
				`${address} did not run now: this user sent it with the idempotency key '${call.idempotencyKey}' to an earlier ` +
				'release of Flotilla, which did not record the tenant. Check whether it took effect in this tenant.';
			return errorOf(operation, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED', message, 'unknown');
		}
		case compensated:
		case terminated:
			return stoppedSagaError(operation, { outcome, value });
		case wasErased: {
			const message = `${address} has run this command before. Its response was erased with the data of a person.`;
			return errorOf(
				operation,
				'FLOTILLA_RESULT_ERASED',
				message,
				value === 'done' ? 'done' : 'none',
			);
		}
		default:
			return undefined;
	}
}

/** The error of a saga that has ended with neither a result nor a declared error; `undefined` for other outcomes. */
export function stoppedSagaError(
	operation: Operation,
	{ outcome, value }: Pick<IdempotencyRecord, 'outcome' | 'value'>,
): FlotillaError | undefined {
	const { address } = operation;
	if (outcome === compensated) {
		const message = `${address} was compensated: ${value}`;
		return errorOf(operation, 'FLOTILLA_SAGA_COMPENSATED', message, 'none');
	}
	if (outcome !== terminated) return undefined;
	const message = `${address} was terminated without compensation: ${value}`;
	return errorOf(operation, 'FLOTILLA_SAGA_TERMINATED', message, 'unknown');
}

/** For `await tx(…); return result`: the response has to commit together with the effect. */
function missingResult(operation: Operation): FlotillaError {
	const message =
		`The transaction of ${operation.address} returned nothing, but the command has an output: ` +
		'return the result from the function that `tx` gets, and write `return tx(…)`. The transaction was rolled back.';
	return errorOf(operation, 'FLOTILLA_TX_RESULT_MISMATCH', message, 'none');
}

function checkedLength(operation: Operation, value: unknown): unknown {
	const length = JSON.stringify(value)?.length ?? 0;
	if (length <= formatLimits.responseLength) return value;
	const message = `The response of ${operation.address} has ${length} characters; the limit is ${formatLimits.responseLength}.`;
	throw errorOf(operation, 'FLOTILLA_OUTPUT_INVALID', message, 'none');
}

function errorOf(
	{ address }: Operation,
	code: ErrorCode,
	message: string,
	effect: Effect,
): FlotillaError {
	return new FlotillaError(code, message, { effect, details: { operation: address } });
}
