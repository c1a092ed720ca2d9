import type { DueWork } from './backlog.ts';

/** `slow` work may still end, but has had all the time that a run gives it. */
export type Verdict = 'progressing' | 'stalled' | 'slow';

/** Idle virtual time costs CPU time too, and some work makes progress forever. */
const PERIODS_MAX = 10;
const ACTIVITY_MAX = 5_000;

/** Judges a backlog that has outlasted the faults, at the end of each period of `settleMs`. */
export class Settling {
	readonly #firstActivity: number;
	#before: readonly DueWork[];
	#periods = 0;
	/** The failed attempts of each piece of work at its first judgement. The faults may have caused those. */
	readonly #attempts = new Map<string, number>();

	/** @param activity See `Recording.activity`. */
	constructor(due: readonly DueWork[], activity: number) {
		this.#before = due;
		this.#firstActivity = activity;
	}

	/** Any progress counts for all work, because the rest may wait for its key or its slot. */
	judge(due: readonly DueWork[], activity: number): Verdict {
		const left = new Map(due.map(({ id, size }) => [id, size]));
		const hasShrunk = this.#before.some(({ id, size }) => (left.get(id) ?? 0) < size);
		this.#before = due;
		for (const { id, attempts = 0 } of due) {
			if (!this.#attempts.has(id)) this.#attempts.set(id, attempts);
		}
		// Work that times out again and again is running most of the time.
		const isWithinTimeout = ({ id, isRunning, attempts }: DueWork): boolean =>
			isRunning === true && attempts === this.#attempts.get(id);
		if (!hasShrunk && !due.some(isWithinTimeout)) return 'stalled';
		const isBusy = activity - this.#firstActivity > ACTIVITY_MAX;
		return ++this.#periods >= PERIODS_MAX || isBusy ? 'slow' : 'progressing';
	}
}
