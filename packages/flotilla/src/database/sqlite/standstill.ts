import type { Clock, Timer } from '../../host/clock.ts';
import { hostLimits } from '../../host/limits.ts';

interface Waiting {
	readonly begin: () => void;
	readonly timer: Timer;
}

/**
 * Holds the transactions of a database while a prepared one waits for its decision: its statements must find
 * the data that they found before.
 */
export class Standstill {
	readonly #waiting = new Set<Waiting>();
	readonly #isPrepared: () => boolean;
	readonly #clock: Pick<Clock, 'setTimer'>;
	#holds: boolean | undefined;

	/** @param isPrepared Whether the file has a prepared transaction, perhaps from an earlier process. */
	constructor(clock: Pick<Clock, 'setTimer'>, isPrepared: () => boolean) {
		this.#clock = clock;
		this.#isPrepared = isPrepared;
	}

	get waiting(): number {
		return this.#waiting.size;
	}

	/**
	 * Keeps a transaction for later if another one is prepared. Returns whether it did.
	 *
	 * @param begin Called when it may begin.
	 * @param reject Called instead if that takes too long.
	 */
	keeps(begin: () => void, reject: () => void): boolean {
		this.#holds ??= this.#isPrepared();
		if (!this.#holds) return false;
		const waiting: Waiting = {
			begin,
			timer: this.#clock.setTimer(hostLimits.preparedWaitMs, () => {
				this.#waiting.delete(waiting);
				reject();
			}),
		};
		this.#waiting.add(waiting);
		return true;
	}

	/** Called after a transaction was prepared or has ended. */
	changed(): void {
		this.#holds = undefined;
		const waiting = [...this.#waiting];
		this.#waiting.clear();
		for (const { begin, timer } of waiting) {
			timer.cancel();
			begin();
		}
	}
}
