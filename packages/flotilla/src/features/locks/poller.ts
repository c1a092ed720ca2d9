import type { Clock, Timer } from '../../host/clock.ts';

/** Repeats a look for as long as it is needed, one at a time. It has no timer in between such periods. */
export class Poller {
	readonly #clock: Clock;
	readonly #everyMs: number;
	readonly #look: () => Promise<boolean>;
	#timer: Timer | undefined;
	#isWanted = false;
	#isClosed = false;

	/** @param look Says whether another look is needed. One follows a failure, too. */
	constructor(clock: Clock, everyMs: number, look: () => Promise<boolean>) {
		this.#clock = clock;
		this.#everyMs = everyMs;
		this.#look = look;
	}

	/** Asks for a look that begins after this call. */
	want(): void {
		this.#isWanted = true;
		if (this.#timer !== undefined || this.#isClosed) return;
		this.#timer = this.#clock.setTimer(this.#everyMs, () => void this.#turn());
		this.#timer.keepAlive(false);
	}

	close(): void {
		this.#isClosed = true;
		this.#timer?.cancel();
	}

	async #turn(): Promise<void> {
		this.#isWanted = false;
		const isNeeded = await this.#look().catch(() => true);
		this.#timer = undefined;
		if (isNeeded || this.#isWanted) this.want();
	}
}
