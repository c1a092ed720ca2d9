import type { Clock } from '../../host/clock.ts';
import { admissionLimits } from './limits.ts';

/**
 * Drains the accept queue of a saturated process, and measures its delay.
 *
 * Node.js accepts one connection in each turn of its event loop. With turns of 50 ms, new clients would wait in the operating
 * system for minutes. So after a connection, deferred work such as commits is held back, and short turns accept the
 * others. That takes about half of the time at most, so a flood of connections cannot stop the work.
 *
 * A handler that continues after a response from the network, such as that of a database server, cannot be held. Its turns
 * count as work and not as time for connections. No request starts during a hold, so that work runs out.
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
		const hold = new Hold(Math.max(turnBeganMs, this.#releasedMs));
		this.#clock.holdDeferred?.(() => {
			const nowMs = this.#clock.monotonicMs();
			if (!this.#hasAccepted) this.#waitingSinceMs = undefined;
			this.#isHolding = this.#hasAccepted && hold.continuesAfterTurn(nowMs);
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

/** Divides the turns of a hold into work and accepting. Accepting may last as long as the work, within bounds. */
class Hold {
	#turnBeganMs: number;
	#beganMs: number | undefined;
	#workMs = 0;
	#acceptingMs = 0;

	constructor(workBeganMs: number) {
		this.#turnBeganMs = workBeganMs;
	}

	continuesAfterTurn(nowMs: number): boolean {
		const { turnMs, acceptFirstMs, unheldWorkMs } = admissionLimits;
		const lengthMs = nowMs - this.#turnBeganMs;
		// The first turn has the work that was deferred before the hold.
		const isWork = this.#beganMs === undefined || lengthMs >= turnMs;
		this.#beganMs ??= nowMs;
		if (isWork && this.#turnBeganMs - this.#beganMs >= unheldWorkMs) return false;
		this.#turnBeganMs = nowMs;
		if (isWork) this.#workMs += lengthMs;
		else this.#acceptingMs += lengthMs;
		return this.#acceptingMs < Math.min(Math.max(turnMs / 2, this.#workMs), acceptFirstMs);
	}
}
