import { FlotillaError } from 'flotilla';

/** Refuses the credentials of a request. */
export function unauthenticated(message: string): never {
	throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
}

/** Refuses the options of a gateway. */
export function throwInvalidOptions(reason: string, cause?: unknown): never {
	const message = `The gateway refuses its options: ${reason}.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message, cause === undefined ? {} : { cause });
}
