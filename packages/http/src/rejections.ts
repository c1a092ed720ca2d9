import { type Effect, FlotillaError } from 'flotilla';

/** Rejects a request that cannot be read. */
export function malformed(message: string): never {
	throw new FlotillaError('FLOTILLA_REQUEST_MALFORMED', message);
}

/** Rejects a body in an unsupported format. */
export function unsupported(message: string): never {
	throw new FlotillaError('FLOTILLA_CONTENT_TYPE_UNSUPPORTED', message);
}

/** The most of something that a request may have, and what decides that. */
export interface Bound {
	readonly max: number;
	/** For messages, such as `limit 'bodyBytes'`. */
	readonly setBy: string;
}

/**
 * @param unit What the bound counts.
 * @param effect `unknown` if a part of the body has been passed on.
 */
export function tooLarge(
	{ max, setBy }: Bound,
	unit = 'bytes',
	effect: Effect = 'none',
): FlotillaError {
	const message = `The body has more than ${max} ${unit} (${setBy}).`;
	return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message, { effect });
}
