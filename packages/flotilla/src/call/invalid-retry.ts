// An input may become invalid between two attempts: a time has passed, or an update has made the schema stricter. The retry
// then still gets the response of the first attempt.

import { copyJson, NotJson } from '../contract/json-value.ts';
import { type FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { CallContext } from './call-context.ts';

type Run = (input: never, call: never) => unknown;

/** Whether an earlier attempt of the call can have a record. */
export function mayBeRetry({ command, operation, hasNewKey, branch, sent }: CallContext): boolean {
	if (command === undefined || operation.idempotent || hasNewKey || branch !== undefined)
		return false;
	return !(copyJson(sent.input ?? null) instanceof NotJson);
}

/**
 * Wraps the handler of a call with `onlyRecorded`, so that it fails with `invalidity` if there is no record of the same command.
 *
 * @param hasRecord Keeps an invalid input from middleware. Absent if another process or version has the records.
 */
export function ifRecorded(
	run: Run,
	hasRecord: ((call: CallContext) => Promise<boolean>) | undefined,
	invalidity: FlotillaError,
): Run {
	return async (input, call: CallContext) => {
		if (hasRecord !== undefined && !(await hasRecord(call))) throw invalidity;
		try {
			return await run(input, call as never);
		} catch (error) {
			if (!isUnrecorded(error)) throw error;
			call.command?.adopt('none');
			throw invalidity;
		}
	};
}

/** Whether a call with `onlyRecorded` has failed because no record has the same command. */
export function isUnrecorded(error: unknown): boolean {
	if (!isFlotillaError(error)) return false;
	const { code, details, effect } = error;
	if (code === 'FLOTILLA_INPUT_INVALID' || details.isUnrecorded === true) return true;
	return code === 'FLOTILLA_IDEMPOTENCY_KEY_REUSED' && effect === 'none';
}
