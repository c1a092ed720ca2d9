import { FlotillaError, isFlotillaError } from '../../../errors/flotilla-error.ts';

const code = 'FLOTILLA_SAGA_INCOMPATIBLE';

/** Why a version of the code cannot continue a journal. */
export interface Incompatibility {
	/** The rest of a sentence. */
	readonly problem: string;
	/** The step that it concerns; `undefined` for the input. */
	readonly step?: string | undefined;
	/** Whether a later version of the code has written the journal. */
	readonly isNewer?: boolean | undefined;
	readonly cause?: unknown;
}

export function incompatible({ problem, step, isNewer, cause }: Incompatibility): FlotillaError {
	const details = { problem, step, isNewer: isNewer === true };
	return new FlotillaError(code, `${incompatibleText}: ${problem}.`, { details, cause });
}

/** The stored error of a saga that waits for a compatible version contains this. */
export const incompatibleText = 'This version of the code cannot continue the saga';

/** Reads an error of `incompatible`; `undefined` for any other one. */
export function incompatibilityOf(error: unknown): Incompatibility | undefined {
	return isFlotillaError(error, code) ? (error.details as unknown as Incompatibility) : undefined;
}
