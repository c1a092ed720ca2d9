import { explainLoadFailure, isLoadFailure } from '@flotilla/loader';
import { withCauses } from 'flotilla/internal';
import { framesOf, messageOf } from '../kernel/assertions.ts';
import { fullStackOf } from '../kernel/full-stack.ts';
import { runOutside } from '../kernel/kernel.ts';

export interface DescribedError {
	readonly text: string;
	/** The lines of its stack; empty if the text has its place. */
	readonly frames: string;
}

/** Returns the message and the frames of an error. A failed `import()` gets its place and a remedy instead of the loader's frames. */
export function describeError(error: unknown): DescribedError {
	const frames = framesOf(error);
	const explanation = runOutside(() => explainImportFailure(error));
	return explanation === undefined
		? { text: messageOf(error), frames }
		: { text: explanation, frames: '' };
}

/** Adds the texts of the causes. A query library wraps the error that says what has happened. */
export function describeWithCauses(error: unknown): DescribedError {
	const own = describeError(error);
	try {
		const texts = new Set(withCauses(error).map((one) => describeError(one).text));
		return { ...own, text: [...texts].join('\nCaused by: ') };
	} catch {
		// The getter of a cause has thrown.
		return own;
	}
}

function explainImportFailure(error: unknown): string | undefined {
	try {
		const { name, message, code = '' } = error as NodeJS.ErrnoException;
		// The loader needs absolute paths, which the stack of a process lacks.
		const copy = Object.assign(new Error(message), { name, code, stack: fullStackOf(error) });
		return isLoadFailure(copy) ? explainLoadFailure(copy) : undefined;
	} catch {
		// Any value may be thrown, even one that throws when it is read.
		return undefined;
	}
}
