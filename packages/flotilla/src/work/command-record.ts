import type { CallContext } from '../call/call-context.ts';
import { failureOf, invalid } from '../call/failure.ts';
import type { OperationVersions, StoredResponse } from '../call/operation-versions.ts';
import { hasGeneratedKey, traitsOf } from '../context/identity.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { DeclaredError, isDeclaredError } from '../contract/declared-error.ts';
import { checkNow } from '../contract/schema.ts';
import { checkWhole } from '../contract/union-values.ts';
import { storedForm } from '../contract/wire-form.ts';
import type { ErrorCode } from '../errors/error-table.ts';
import { type Effect, FlotillaError } from '../errors/flotilla-error.ts';
import { recordedError } from '../errors/recorded-errors.ts';
import { formatLimits } from '../host/format-limits.ts';
import { resultDeferred } from './deferred-results.ts';
import type { IdempotencyRecord } from './idempotency-record.ts';
import { type CommandForms, compareInputs, findResponse } from './idempotency-record.ts';
import { ofUnknownTenant, signedIn, wasErased } from './idempotency-store.ts';

/** The outcome of a command that returned a result. */
export const succeeded = 'answer';

/** The record of a result, which must match the contract. */
export async function recordOfResult(call: CallContext, result: unknown): Promise<StoredResponse> {
	const { output, address } = call.operation;
	if (isDeclaredError(result)) {
		throw new TypeError(`${address} returned the error '${result.code}': write \`throw\` instead.`);
	}
	if (output === undefined) return { outcome: succeeded, value: undefined };
	const checked = await checkWhole(output, result);
	if (checked.issues !== undefined) {
		const isOfTransaction = call.command?.state === 'pending';
		if (isOfTransaction && result === undefined) throw missingResult(call.operation);
		const what = isOfTransaction ? 'The value that `tx` returns as the output' : 'The output';
		throw invalid('FLOTILLA_OUTPUT_INVALID', call.operation, what, checked.issues);
	}
	if (call.command !== undefined) call.command.checkedOutput = { value: checked.value };
	const value = checkedLength(call.operation, storedForm(output, result, checked.value));
	return { outcome: succeeded, value };
}

/** The record of an error that the contract of the command declares. */
export function recordOfError(call: CallContext, error: DeclaredError): StoredResponse {
	const failure = failureOf(call, error);
	if (!isDeclaredError(failure)) throw failure;
	return { outcome: error.code, value: checkedLength(call.operation, error.data) };
}

/**
 * @throws {FlotillaError} `FLOTILLA_IDEMPOTENCY_KEY_REUSED`: the record belongs to another input.
 *   `FLOTILLA_RESULT_OF_OTHER_VERSION`: nothing shows whether it does.
 */
export function checkSameInput(
	call: CallContext,
	record: IdempotencyRecord,
	command: CommandForms,
): void {
	const verdict = compareInputs(command, record);
	if (verdict === 'same') return;
	if (verdict === 'unknown') {
		// The platform makes each key for one command.
		if (hasGeneratedKey(call.origin)) return;
		throw withheldResponse(call, record) ?? otherVersion(call, record);
	}
	const message = `The idempotency key '${call.idempotencyKey}' was already used for ${call.operation.address} with another input.`;
	throw errorOf(call.operation, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED', message, 'none');
}

interface Replay {
	readonly command: CommandForms;
	readonly versions?: OperationVersions | undefined;
	readonly source: 'record' | 'delegate';
}

/** Returns the result, or throws the error, that a record holds. */
export function responseOf(
	call: CallContext,
	record: IdempotencyRecord,
	{ command: forms, versions, source }: Replay,
): unknown {
	const { command, operation, forwarding } = call;
	const withheld = withheldResponse(call, record);
	if (withheld !== undefined) throw withheld;
	const found = findResponse(forms, record);
	const isOlder = found?.for === 'older' && forwarding !== undefined;
	const response = isOlder
		? found.response
		: currentResponse(
				call,
				record,
				found?.response ?? versions?.currentResponse(record.version ?? 1, record),
			);
	const isResult = response.outcome === succeeded;
	if (command !== undefined) {
		command.adopt(isResult ? 'done' : 'none');
		command.source = source;
	}
	if (isOlder) forwarding.replayed = response;
	else if (isResult) return response.value;
	else throw new DeclaredError(operation.address, response.outcome, response.value);
	return undefined;
}

/** Within one version a response is replayed as it was given. That of another version must match this one's schema. */
function currentResponse(
	call: CallContext,
	record: IdempotencyRecord,
	found: StoredResponse | undefined,
): StoredResponse {
	const { operation, origin } = call;
	if (found !== undefined && (record.version ?? 1) === operation.version) return found;
	const isResult = (found ?? record).outcome === succeeded;
	if (isResult && (operation.output === undefined || !traitsOf(origin).awaitsResult))
		return { outcome: succeeded, value: undefined };
	const schema = found && (isResult ? operation.output : operation.errors.get(found.outcome)?.data);
	if (found && schema && checkNow(schema, found.value).issues === undefined) return found;
	throw otherVersion(call, record);
}

function otherVersion(
	{ operation, idempotencyKey }: CallContext,
	{ version = 1, older, outcome }: IdempotencyRecord,
): FlotillaError {
	const message = `${operation.address} did not run now: the idempotency key '${idempotencyKey}' was used in version ${older?.version ?? version} of the contract, whose response cannot be given in this one.`;
	const effect = outcome === succeeded ? 'done' : outcome === resultDeferred ? 'unknown' : 'none';
	return errorOf(operation, 'FLOTILLA_RESULT_OF_OTHER_VERSION', message, effect);
}

/** The error for a call with `onlyRecorded` that has no record. */
export function unrecorded({ operation }: CallContext): FlotillaError {
	const message = 'The token has expired, and the command has no response yet.';
	const details = { operation: operation.address, isUnrecorded: true };
	return new FlotillaError('FLOTILLA_UNAUTHENTICATED', message, { effect: 'unknown', details });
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
			return errorOf(
				operation,
				'FLOTILLA_UNAUTHENTICATED',
				'The command was sent with a token before, and now without one.',
				'unknown',
			);
		case ofUnknownTenant: {
			// Running the command could repeat it, and replaying the response could show it to another tenant.
			const message =
				`${address} did not run now: this user sent it with the idempotency key '${call.idempotencyKey}' to an earlier ` +
				'release of Flotilla, which did not record the tenant. Check whether it took effect in this tenant.';
			return errorOf(operation, 'FLOTILLA_IDEMPOTENCY_KEY_REUSED', message, 'unknown');
		}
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
			return recordedError(address, { outcome, value });
	}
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
	const message = `The response of ${operation.address} has ${length} characters; the limit is ${formatLimits.responseLength} (fixed limit 'responseLength'). Return less, and offer the rest as a query.`;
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

/** The record of a command in its current version, and in the one in which it was sent. */
export function recordIn(
	{ inputDigest, version, since, older }: CommandForms,
	{ outcome, value }: StoredResponse,
	versions: Pick<OperationVersions, 'olderResponse'> | undefined,
): IdempotencyRecord {
	const response = older && versions?.olderResponse(older.version, { outcome, value });
	return { inputDigest, outcome, value, version, since, older: older && { ...older, response } };
}
