import type { Principal } from 'flotilla';
import type { Operation } from 'flotilla/gateway';
import type { Choices } from './choices.ts';
import { setsUpCaller } from './names.ts';

/** In the other runs, more calls get far. */
const SHARE_OF_RUNS = 0.4;

/**
 * A subject who never joins or opens an account. Otherwise all would do so within the first calls, and code that assumes
 * such a row for everybody would pass.
 */
export class Newcomer {
	readonly #choices: Choices;
	/** Decided at the first call that sets up its caller. */
	#decision: { readonly subject: string | undefined } | undefined;

	constructor(choices: Choices) {
		this.#choices = choices;
	}

	/** Whether a principal never calls an operation in this run. */
	avoids(operation: Operation, { subject }: Principal): boolean {
		if (!setsUpCaller(operation)) return false;
		this.#decision ??= { subject: this.#choices.chance(SHARE_OF_RUNS) ? subject : undefined };
		return this.#decision.subject === subject;
	}
}
