import { FlotillaError } from 'flotilla';

/** Rejects the credentials of a request. */
export function unauthenticated(message: string): never {
	throw new FlotillaError('FLOTILLA_UNAUTHENTICATED', message);
}

/** Rejects the options of a gateway. */
export function throwInvalidOptions(reason: string, cause?: unknown): never {
	const message = `Invalid gateway options: ${reason}.`;
	throw new FlotillaError('FLOTILLA_CONFIGURATION', message, cause === undefined ? {} : { cause });
}

/** Explains the failed import of an optional peer. */
export function missingPeer(user: string, peer: string): (cause: NodeJS.ErrnoException) => never {
	return (cause) => {
		if (cause.code !== 'ERR_MODULE_NOT_FOUND') throw cause;
		throwInvalidOptions(
			`${user} needs a package that is missing. Run \`npm install ${peer}\``,
			cause,
		);
	};
}
