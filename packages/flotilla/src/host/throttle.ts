import type { Clock, Timer } from './clock.ts';

/** Runs a function at once, but at most once in an interval. A request within the interval runs it at the end of that. */
export class Throttle {
	readonly #clock: Pick<Clock, 'setTimer' | 'monotonicMs'>;
	readonly #intervalMs: number;
	readonly #run: () => void;
	#ranAtMs = -Infinity;
	#timer: Timer | undefined;

	constructor(clock: Pick<Clock, 'setTimer' | 'monotonicMs'>, intervalMs: number, run: () => void) {
		this.#clock = clock;
		this.#intervalMs = intervalMs;
		this.#run = run;
	}

	request(): void {
		if (this.#timer !== undefined) return;
		const delayMs = this.#ranAtMs + this.#intervalMs - this.#clock.monotonicMs();
		if (delayMs <= 0) {
			this.#runNow();
			return;
		}
		this.#timer = this.#clock.setTimer(delayMs, () => this.#runNow());
		this.#timer.keepAlive(false);
	}

	/** Runs a waiting request now. */
	flush(): void {
		if (this.#timer !== undefined) this.#runNow();
	}

	#runNow(): void {
		this.#timer?.cancel();
		this.#timer = undefined;
		this.#ranAtMs = this.#clock.monotonicMs();
		this.#run();
	}
}
