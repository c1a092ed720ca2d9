import { FlotillaError } from 'flotilla';

/** Refuses a request that cannot be read. */
export function malformed(message: string): never {
	throw new FlotillaError('FLOTILLA_REQUEST_MALFORMED', message);
}

/** Refuses a body in a format that cannot be read. */
export function unsupported(message: string): never {
	throw new FlotillaError('FLOTILLA_CONTENT_TYPE_UNSUPPORTED', message);
}

/** Refuses the credentials of a request. */
export function unauthenticated(message: string): never {
	throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
}

/** Refuses the options of a gateway. */
export function refuseOptions(reason: string, cause?: unknown): never {
	const message = `The gateway refuses its options: ${reason}.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message, cause === undefined ? {} : { cause });
}
