import type { Clock } from '../host/clock.ts';
import { notStarted } from './retry-policy.ts';

/**
 * Runs the work that was in flight during a crash one piece at a time, so that the next crash
 * counts only against its cause. The services of a process share one.
 */
export class Quarantine {
	readonly #clock: Clock;
	/** Settles when the last turn that was requested is over. */
	#last: Promise<void> = Promise.resolve();
	#endTurn = (): void => {};
	#isClosed = false;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/**
	 * Runs `work` when it is its turn.
	 *
	 * @param turnMs After this time the next one starts even if `work` has not ended: it may be waiting for that one.
	 * @throws {FlotillaError} `FLOTILLA_UNAVAILABLE`: the process is stopping, and `work` did not run.
	 */
	async run<T>(turnMs: number, work: () => Promise<T>): Promise<T> {
		const previous = this.#last;
		const turn = Promise.withResolvers<void>();
		this.#last = turn.promise;
		await previous;
		this.#endTurn = turn.resolve;
		const timer = this.#clock.setTimer(turnMs, turn.resolve);
		timer.keepAlive(false);
		try {
			if (!this.#isClosed) return await work();
			throw notStarted('this process is stopping.');
		} finally {
			timer.cancel();
			turn.resolve();
		}
	}

	/** Rejects the work that waits for its turn. */
	close(): void {
		this.#isClosed = true;
		this.#endTurn();
	}
}
