import { type Effect, FlotillaError } from 'flotilla';

/** Rejects a request that cannot be read. */
export function malformed(message: string): never {
	throw new FlotillaError('FLOTILLA_REQUEST_MALFORMED', message);
}

/** Rejects a body in an unsupported format. */
export function unsupported(message: string): never {
	throw new FlotillaError('FLOTILLA_CONTENT_TYPE_UNSUPPORTED', message);
}

/** @param effect `unknown` if a part of the body has been passed on. */
export function tooLarge(bytesMax: number, effect: Effect = 'none'): FlotillaError {
	const message = `The body has more than ${bytesMax} bytes, which is the limit here.`;
	return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message, { effect });
}
