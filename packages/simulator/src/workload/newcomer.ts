import type { Principal } from 'flotilla';
import type { Operation } from 'flotilla/internal';
import { Chance, hashOf } from '../kernel/chance.ts';
import { setsUpCaller } from './inputs/names.ts';

/** In the other runs, more calls get far. */
const SHARE_OF_RUNS = 0.4;

/**
 * A subject who never joins or opens an account. Otherwise all would do so within the first calls, and code that assumes
 * such a row for everybody would pass.
 */
export class Newcomer {
	readonly #isInRun: boolean;
	/** The first one who was about to make such a call. */
	#subject: string | undefined;

	constructor(seed: number) {
		this.#isInRun = new Chance(seed).draw(hashOf('newcomer'), 0) < SHARE_OF_RUNS;
	}

	/** Whether a principal never calls an operation in this run. */
	avoids(operation: Operation, { subject }: Principal): boolean {
		if (!this.#isInRun || !setsUpCaller(operation)) return false;
		this.#subject ??= subject;
		return this.#subject === subject;
	}
}
