import type { DueWork } from './due-work.ts';

/** `slow` work may still end, but has had all the time that a run gives it. */
export type Verdict = 'progressing' | 'stalled' | 'slow';

/** Idle virtual time costs CPU time too, and some work makes progress forever. */
const PERIODS_MAX = 10;
const ACTIVITY_MAX = 5_000;

/** Checks a backlog that has outlasted the faults, at the end of each period of `settleMs`. */
export class Settling {
	readonly #firstActivity: number;
	/** The oldest work at its last progress, by id. Newer work counts once that has ended: a schedule may add some forever. */
	#oldest: Map<string, DueWork>;
	#periods = 0;
	/** The failed attempts of each piece of work at its first check. The faults may have caused those. */
	readonly #attempts = new Map<string, number>();

	/** @param activity See `Recording.activity`. */
	constructor(due: readonly DueWork[], activity: number) {
		this.#oldest = byId(due);
		this.#firstActivity = activity;
	}

	/** Any progress counts for all work, because the rest may wait for its key or its slot. */
	check(due: readonly DueWork[], activity: number): Verdict {
		const hasAdvanced = this.#advance(byId(due));
		// Work that times out again and again is running most of the time.
		const isWithinTimeout = due.some(
			({ id, isRunning, attempts }) =>
				isRunning &&
				(this.#attempts.has(id) ? attempts === this.#attempts.get(id) : this.#oldest.has(id)),
		);
		for (const { id, attempts = 0 } of due) this.#attempts.getOrInsertComputed(id, () => attempts);
		if (!hasAdvanced && !isWithinTimeout) return 'stalled';
		const isBusy = activity - this.#firstActivity > ACTIVITY_MAX;
		return ++this.#periods >= PERIODS_MAX || isBusy ? 'slow' : 'progressing';
	}

	/** @returns Whether some of the oldest work has ended, shrunk or completed a step. */
	#advance(due: Map<string, DueWork>): boolean {
		let hasAdvanced = false;
		for (const [id, { size, steps = 0 }] of this.#oldest) {
			const now = due.get(id);
			if (now === undefined) {
				this.#oldest.delete(id);
				hasAdvanced ||= size > 0;
			} else if (now.size < size || (now.steps ?? 0) > steps) {
				this.#oldest.set(id, now);
				this.#attempts.delete(id);
				hasAdvanced = true;
			}
		}
		if (this.#oldest.size === 0) this.#oldest = due;
		return hasAdvanced;
	}
}

function byId(due: readonly DueWork[]): Map<string, DueWork> {
	return new Map(due.map((work) => [work.id, work]));
}
