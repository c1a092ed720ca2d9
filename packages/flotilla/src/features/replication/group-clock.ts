import type { Clock } from '../../host/clock.ts';
import { replicationLimits } from './limits.ts';

/** The share by which the clock runs faster or slower to approach the wall clock. */
const SLEW = 0.01;

/**
 * The time by which jobs and sagas are due, in the place of a database server's clock. It follows the monotonic
 * clock, never falls behind an entry, and approaches the wall clock slowly. So neither a jump of a wall clock nor
 * another leader moves it. Consensus does not read it.
 */
export class GroupClock {
	readonly #clock: Pick<Clock, 'wallMs' | 'monotonicMs'>;
	#timeMs: number;
	#readAtMs: number;
	#isSet = false;

	constructor(clock: Pick<Clock, 'wallMs' | 'monotonicMs'>) {
		this.#clock = clock;
		this.#timeMs = clock.wallMs();
		this.#readAtMs = clock.monotonicMs();
	}

	/** Whole milliseconds since 1970. */
	nowMs(): number {
		const elapsedMs = this.#clock.monotonicMs() - this.#readAtMs;
		this.#readAtMs += elapsedMs;
		this.#timeMs += elapsedMs;
		const errorMs = this.#clock.wallMs() - this.#timeMs;
		this.#timeMs += Math.sign(errorMs) * Math.min(Math.abs(errorMs), elapsedMs * SLEW);
		return Math.floor(this.#timeMs);
	}

	/** Takes the time of an entry, if it is later. A time far ahead is a mistake, which must not outlive a restart. */
	witness(timeMs: number): void {
		if (timeMs <= this.nowMs() || timeMs > this.#timeMs + replicationLimits.clockJumpMs) return;
		this.#timeMs = timeMs;
	}

	/** Takes the time of the leader. The first one replaces the wall clock of the start. */
	follow(timeMs: number): void {
		if (timeMs > this.nowMs() || !this.#isSet) this.#timeMs = timeMs;
		this.#isSet = true;
	}
}
