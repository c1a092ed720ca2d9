import type { Clock } from '../../host/clock.ts';
import { databaseLimits } from '../limits.ts';

/** The share of the usual size at which a group has waited enough. */
const ENOUGH = 0.7;
/** The share of the usual size that is left after each smaller group. */
const DECAY = 0.95;
/** The same after a wait in which no transaction has joined: the other callers have probably left. */
const DECAY_IF_ALONE = 0.5;

/**
 * Lets a group that is much smaller than the recent ones wait for their callers, like PostgreSQL's `commit_delay`.
 *
 * Callers that pass through several databases of a process drift apart into cohorts, and each cohort pays for its own commits.
 * The delay counts turns of the event loop, so the process continues with its other work, and an idle one loses microseconds.
 */
export class CommitDelay {
	readonly #clock: Pick<Clock, 'monotonicMs'>;
	#usualSize = 0;
	#turns = 0;
	/** The time and the size of the group when it began to wait. */
	#sinceMs = 0;
	#firstSize = 0;

	constructor(clock: Pick<Clock, 'monotonicMs'>) {
		this.#clock = clock;
	}

	/** Whether a group of this size waits for another turn. Call it once in each. */
	holds(size: number): boolean {
		if (size + 1 > this.#usualSize * ENOUGH) return false;
		const nowMs = this.#clock.monotonicMs();
		if (this.#turns++ === 0) {
			this.#sinceMs = nowMs;
			this.#firstSize = size;
		}
		const { commitDelayTurns, commitDelayMs } = databaseLimits;
		return this.#turns <= commitDelayTurns && nowMs - this.#sinceMs < commitDelayMs;
	}

	/** Called when the group starts. */
	started(size: number): void {
		const decay = this.#turns > 0 && size === this.#firstSize ? DECAY_IF_ALONE : DECAY;
		this.#usualSize = Math.max(size, this.#usualSize * decay);
		this.#turns = 0;
	}
}
