import { CodedError, type Effect } from './coded-error.ts';
import { type ErrorCode, errorTable } from './error-table.ts';

export type { Effect };

/** The remedy of the codes whose messages have their own. It helps only in the reference. */
const SEE_MESSAGE = 'Fix the problem described in the message.';

/**
 * An error of the platform. Recognise it with `isFlotillaError` or by `code`, never by
 * `instanceof`: two copies of this module may live in one process.
 */
export class FlotillaError extends CodedError {
	declare readonly code: ErrorCode;

	/**
	 * @param message What happened to which named thing. The constructor prepends the code, because
	 *   logs often show the message alone, and appends the remedy from the error table.
	 */
	constructor(
		code: ErrorCode,
		message: string,
		options: {
			readonly effect?: Effect;
			readonly details?: Readonly<Record<string, unknown>>;
			readonly cause?: unknown;
		} = {},
	) {
		const { remedy, effect } = errorTable[code];
		const text = remedy === SEE_MESSAGE ? message : `${message} ${remedy}`;
		super(code, text, { ...options, effect: options.effect ?? effect });
	}
}

/** Whether this is an error of the platform, with that code when one is given. */
export function isFlotillaError<Code extends ErrorCode = ErrorCode>(
	error: unknown,
	code?: Code,
): error is FlotillaError & { readonly code: Code } {
	if (typeof error !== 'object' || error === null) return false;
	try {
		return (
			(error as FlotillaError)['~flotilla'] === 'error' &&
			(code === undefined || (error as FlotillaError).code === code)
		);
	} catch {
		// A getter or a proxy may throw. The value is then not an error of the platform.
		return false;
	}
}
