import type { ErrorCode } from './error-table.ts';
import { type Effect, FlotillaError } from './flotilla-error.ts';

/** The outcome of a command whose saga was compensated without a declared error. Its value is the reason. */
export const compensated = 'saga-undone';

/** The same for a saga that an operator has terminated. */
export const terminated = 'saga-terminated';

/** The errors of the platform that are the response of a command, and no bug, by the outcome of their record. */
const recordedErrors: ReadonlyMap<string, { code: ErrorCode; effect: Effect; text: string }> =
	new Map([
		[compensated, { code: 'FLOTILLA_SAGA_COMPENSATED', effect: 'none', text: 'was compensated' }],
		[
			terminated,
			{
				code: 'FLOTILLA_SAGA_TERMINATED',
				effect: 'unknown',
				text: 'was terminated without compensation',
			},
		],
	]);

/** The error of a command that has ended with neither a result nor a declared error; `undefined` for other outcomes. */
export function recordedError(
	address: string,
	{ outcome, value }: { readonly outcome: string; readonly value: unknown },
): FlotillaError | undefined {
	const known = recordedErrors.get(outcome);
	if (known === undefined) return undefined;
	const { code, effect, text } = known;
	const details = { operation: address };
	return new FlotillaError(code, `${address} ${text}: ${value}`, { effect, details });
}

export function isRecordedError(code: ErrorCode): boolean {
	return [...recordedErrors.values()].some((one) => one.code === code);
}
