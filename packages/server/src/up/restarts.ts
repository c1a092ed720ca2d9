import { backoffMs } from 'flotilla/feature';

const BACKOFF_FIRST_MS = 100;
const BACKOFF_MAX_MS = 10_000;
const PERIOD_MS = 60_000;
const ENDS_MAX = 10;

/** Decides when a process that has ended starts again. */
export class Restarts {
	#endsMs: readonly number[] = [];

	/**
	 * Records an unexpected end.
	 *
	 * @returns The delay before the next start: 0.1 s after the first end within a minute, and twice as long
	 *   each time, up to 10 s. `undefined` after the tenth end: it will not get better by itself.
	 */
	ended(nowMs: number): number | undefined {
		this.#endsMs = [...this.#endsMs.filter((endMs) => nowMs - endMs < PERIOD_MS), nowMs];
		const count = this.#endsMs.length;
		if (count >= ENDS_MAX) return undefined;
		return backoffMs(count, BACKOFF_FIRST_MS, BACKOFF_MAX_MS);
	}
}
