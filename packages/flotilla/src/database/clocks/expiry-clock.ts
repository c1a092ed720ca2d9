import type { Clock } from '../../host/clock.ts';
import { databaseLimits } from '../limits.ts';

/**
 * The time by which stored data expires. It ignores a far jump forward of the wall clock until that has lasted for
 * `databaseLimits.clockJumpMs`: a wrong clock comes back, but deleted data does not.
 */
export class ExpiryClock {
	readonly #clock: Clock;
	/** The trusted difference between the wall clock and the monotonic one. */
	#offsetMs: number;
	#jumpedAtMs: number | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
		this.#offsetMs = clock.wallMs() - clock.monotonicMs();
	}

	/** Milliseconds since 1970; never after the wall clock. */
	nowMs(): number {
		const wallMs = this.#clock.wallMs();
		const monotonicMs = this.#clock.monotonicMs();
		const expectedMs = monotonicMs + this.#offsetMs;
		if (wallMs - expectedMs > databaseLimits.clockJumpMs) {
			this.#jumpedAtMs ??= monotonicMs;
			if (monotonicMs - this.#jumpedAtMs < databaseLimits.clockJumpMs)
				return Math.floor(expectedMs);
		}
		this.#jumpedAtMs = undefined;
		this.#offsetMs = wallMs - monotonicMs;
		return wallMs;
	}
}
