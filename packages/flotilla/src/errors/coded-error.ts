/**
 * The possible effect of a failed call.
 * - `none`: nothing took effect; a retry is safe. An earlier call with the same idempotency key may still have.
 * - `unknown`: it may have taken effect; only a retry with the same idempotency key is safe.
 * - `done`: it took effect; the error arose afterwards.
 */
export type Effect = 'none' | 'unknown' | 'done';

/**
 * An error with a code and an effect that does not import the table of all codes. It keeps a client in a browser
 * small, and carries codes that only a newer server knows. It has the brand of every error of the platform.
 */
export class CodedError extends Error {
	readonly code: string;
	readonly effect: Effect;
	/** The values that the message names, in machine-readable form: JSON only. */
	readonly details: Readonly<Record<string, unknown>>;
	/** The brand that identifies errors of the platform. */
	readonly '~flotilla' = 'error' as const;

	/** @param text What happened and what to do. The constructor prepends the code. */
	constructor(
		code: string,
		text: string,
		options: {
			readonly effect: Effect;
			readonly details?: Readonly<Record<string, unknown>> | undefined;
			readonly cause?: unknown;
		},
	) {
		super(`${code}: ${text}`, 'cause' in options ? { cause: options.cause } : undefined);
		this.name = 'FlotillaError';
		this.code = code;
		this.effect = options.effect;
		this.details = options.details ?? {};
	}
}
