import { createHistogram } from 'node:perf_hooks';
import type { Timer } from '../host/clock.ts';
import type { NodeClock } from './clock.ts';

/** How often a busy process samples its event loop. */
const sampleMs = 50;
/** The same while it is idle, because each sample wakes it. */
const idleSampleMs = 1_000;
/** A process counts as busy for so long after a second in which it has worked for `sampleMs`. */
const busyForMs = 3_000;

type LoopClock = Pick<NodeClock, 'setTimer' | 'monotonicMs' | 'idleMs'>;

/** Measures how late timers are. A process that hardly works cannot delay them much, so it samples rarely. */
export class LoopDelays {
	readonly #clock: LoopClock;
	/** In microseconds, from 1. */
	readonly #delays = createHistogram();
	#timer: Timer | undefined;
	#busyUntilMs = -Infinity;
	/** The start of the current second, and the time that the loop had worked until then. */
	#second: { readonly atMs: number; readonly workedMs: number };

	constructor(clock: LoopClock) {
		this.#clock = clock;
		const atMs = clock.monotonicMs();
		this.#second = { atMs, workedMs: atMs - clock.idleMs() };
		this.#sampleIn(idleSampleMs);
	}

	/** The 99th percentile of the delays since the last call. */
	takeP99Ms(): number {
		const delayMs = this.#delays.percentile(99) / 1_000;
		this.#delays.reset();
		return delayMs;
	}

	close(): void {
		this.#timer?.cancel();
	}

	#sampleIn(intervalMs: number): void {
		const dueMs = this.#clock.monotonicMs() + intervalMs;
		this.#timer = this.#clock.setTimer(intervalMs, () => this.#sample(dueMs, intervalMs));
		this.#timer.keepAlive(false);
	}

	#sample(dueMs: number, intervalMs: number): void {
		const atMs = this.#clock.monotonicMs();
		this.#delays.record(Math.max(1, Math.round((atMs - dueMs) * 1_000)));
		// Idle time must weigh as much as busy time.
		for (let leftMs = intervalMs; leftMs > sampleMs; leftMs -= sampleMs) this.#delays.record(1);
		if (atMs - this.#second.atMs >= idleSampleMs) {
			const workedMs = atMs - this.#clock.idleMs();
			if (workedMs - this.#second.workedMs >= sampleMs) this.#busyUntilMs = atMs + busyForMs;
			this.#second = { atMs, workedMs };
		}
		this.#sampleIn(atMs < this.#busyUntilMs ? sampleMs : idleSampleMs);
	}
}
