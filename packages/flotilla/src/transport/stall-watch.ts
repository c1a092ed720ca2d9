import type { Clock, Timer } from '../host/clock.ts';

/** A stall timeout has this many checks. The first one is the caller's own wait, before it begins to watch. */
export const checksPerTimeout = 4;

/** The result of a check: the instance has sent something since the last one, or nothing, or nothing for a whole timeout. */
export type Liveness = 'heard' | 'silent' | 'stalled';

/**
 * Distinguishes a stalled instance from a slow handler. While calls wait, it pings an instance that sends nothing: one that only has
 * slow handlers responds at once. One that is frozen, or behind a network that drops everything, does not.
 *
 * It counts checks instead of measuring time, so a pause of this process does not look like one of the other.
 */
export class StallWatch {
	readonly #clock: Pick<Clock, 'setTimer' | 'detach'>;
	readonly #ping: () => void;
	readonly #listeners = new Set<(found: Liveness) => void>();
	#timer: Timer | undefined;
	#silentChecks = 0;
	#isHeard = false;

	constructor(clock: Pick<Clock, 'setTimer' | 'detach'>, ping: () => void) {
		this.#clock = clock;
		this.#ping = ping;
	}

	/** Whether the instance has sent nothing for a whole timeout in spite of a ping, and nothing since. */
	get isStalled(): boolean {
		return this.#silentChecks >= checksPerTimeout;
	}

	/** Records that the instance has sent something. */
	heard(): void {
		this.#isHeard = true;
		this.#silentChecks = 0;
	}

	/**
	 * Watches the instance for a call that has waited for `intervalMs`.
	 *
	 * @param intervalMs The time between two checks: the stall timeout over `checksPerTimeout`.
	 * @param listener Called after each check.
	 * @returns A function that removes the listener.
	 */
	watch(intervalMs: number, listener: (found: Liveness) => void): () => void {
		this.#listeners.add(listener);
		if (this.#timer === undefined) {
			this.#isHeard = false;
			this.#countSilence();
			this.#clock.detach(() => this.#checkIn(intervalMs));
		}
		return () => void this.#listeners.delete(listener);
	}

	#checkIn(intervalMs: number): void {
		this.#timer = this.#clock.setTimer(intervalMs, () => this.#check(intervalMs));
		this.#timer.keepAlive(false);
	}

	#check(intervalMs: number): void {
		const isHeard = this.#isHeard;
		this.#isHeard = false;
		// The wait for a pong continues even if the calls have ended, so that later calls know.
		if (this.#listeners.size === 0 && (isHeard || this.isStalled)) {
			this.#timer = undefined;
			return;
		}
		this.#checkIn(intervalMs);
		if (!isHeard) this.#countSilence();
		const silence = this.isStalled ? 'stalled' : 'silent';
		for (const listener of this.#listeners) listener(isHeard ? 'heard' : silence);
	}

	#countSilence(): void {
		if (this.#silentChecks++ === 0) this.#ping();
	}
}
