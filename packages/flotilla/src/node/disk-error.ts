import type { ErrorCode } from '../errors/error-table.ts';
import { type Effect, FlotillaError } from '../errors/flotilla-error.ts';

/** The attempted action, in words that follow "Could not", such as `append to`. */
export interface DiskAttempt {
	readonly action: string;
	readonly path: string;
	/** The effect of the failure, if it is known better than by the code. */
	readonly effect?: Effect;
}

/** Converts an error of the operating system. */
export function diskError(error: unknown, { action, path, effect }: DiskAttempt): FlotillaError {
	const reason = error instanceof Error ? error.message : String(error);
	return new FlotillaError(codeOf(error), `Could not ${action} ${path}: ${reason}.`, {
		...(effect !== undefined && { effect }),
		details: { path },
		cause: error,
	});
}

/** Waits for a call of the operating system, and converts its error. */
export function attempt<T>(call: Promise<T>, attempted: DiskAttempt): Promise<T> {
	return call.catch((error) => Promise.reject(diskError(error, attempted)));
}

function codeOf(error: unknown): ErrorCode {
	switch ((error as NodeJS.ErrnoException | undefined)?.code) {
		case 'ENOSPC':
		case 'EDQUOT':
			return 'FLOTILLA_DISK_FULL';
		case 'EACCES':
		case 'EPERM':
		case 'EROFS':
		case 'ENOTDIR':
		case 'EISDIR':
			return 'FLOTILLA_DISK_DENIED';
		default:
			return 'FLOTILLA_DISK_FAILED';
	}
}
