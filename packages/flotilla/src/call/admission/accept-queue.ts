import type { Clock } from '../../host/clock.ts';
import { admissionLimits } from './limits.ts';

/**
 * Drains the accept queue of a saturated process, and measures its delay.
 *
 * Node.js accepts one connection in each turn of its event loop. With turns of 50 ms, new clients would wait in the operating
 * system for minutes. So after a connection, deferred work such as commits is held back, and short turns accept the
 * others. That takes about half of the time at most, so a flood of connections cannot stop the work.
 */
export class AcceptQueue {
	readonly #clock: Clock;
	#hasAccepted = false;
	#isHolding = false;
	#releasedMs = Number.NEGATIVE_INFINITY;
	/** Since when connections may have been waiting; `undefined` if the last hold has left none. */
	#waitingSinceMs: number | undefined;

	constructor(clock: Clock) {
		this.#clock = clock;
	}

	/** The earliest arrival of a connection that has been accepted lately; `Infinity` if none had to wait. */
	get waitingSinceMs(): number {
		return this.#waitingSinceMs ?? Infinity;
	}

	/** Notes a connection. @param turnBeganMs The beginning of this turn of the event loop. */
	accepted(turnBeganMs: number): void {
		this.#hasAccepted = true;
		this.#waitingSinceMs ??= turnBeganMs;
		if (this.#isHolding) return;
		this.#isHolding = true;
		let endMs: number | undefined;
		this.#clock.holdDeferred?.(() => {
			const nowMs = this.#clock.monotonicMs();
			// The first call comes after the work of this turn, which was deferred before the hold.
			endMs ??= nowMs + holdMsAfter(nowMs - Math.max(turnBeganMs, this.#releasedMs));
			if (!this.#hasAccepted) this.#waitingSinceMs = undefined;
			this.#isHolding = this.#hasAccepted && nowMs < endMs;
			this.#hasAccepted = false;
			this.#releasedMs = nowMs;
			return this.#isHolding;
		});
	}

	/** Forgets a backlog, because the event loop has had a quiet turn. */
	reset(): void {
		this.#waitingSinceMs = undefined;
	}
}

/** A hold may last as long as the work since the previous one, within bounds. */
function holdMsAfter(workMs: number): number {
	return Math.min(Math.max(admissionLimits.turnMs / 2, workMs), admissionLimits.acceptFirstMs);
}
