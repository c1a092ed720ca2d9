import { admissionLimits } from './limits.ts';

const { turnMs, startsMin } = admissionLimits;

/**
 * Decides how many new requests a saturated process starts in each turn of its event loop. It has no clock.
 *
 * Work in progress, timers and health checks get every turn, so short turns put them before new work. Short turns also keep the
 * sockets read, so that requests wait where their delay can be measured. Much of the cost of a request comes in later turns, so
 * the number of starts is learnt: it grows while turns are short, and falls while they are long.
 */
export class TurnPacer {
	#allowed: number = startsMin;
	#started = 0;
	#firstStartMs = 0;
	#turnBeganMs: number;

	constructor(nowMs: number) {
		this.#turnBeganMs = nowMs;
	}

	/** The most requests that may start in a turn. */
	get allowed(): number {
		return Math.floor(this.#allowed);
	}

	get turnBeganMs(): number {
		return this.#turnBeganMs;
	}

	/** Whether a request may start now. If so, it counts as started. */
	tryStart(nowMs: number): boolean {
		if (this.#started === 0) this.#firstStartMs = nowMs;
		if (this.#started >= this.allowed || nowMs - this.#firstStartMs >= turnMs) return false;
		this.#started++;
		return true;
	}

	/** Begins the next turn. Returns whether the last one was short, and had no start. */
	nextTurn(nowMs: number): boolean {
		const lengthMs = nowMs - this.#turnBeganMs;
		const wasQuiet = this.#started === 0 && lengthMs < turnMs;
		const factor = Math.min(2, Math.max(0.5, turnMs / lengthMs));
		// Starts that were not used say nothing about room for more.
		if (factor < 1 || this.#started >= this.allowed) {
			this.#allowed = Math.max(startsMin, this.#allowed * factor);
		}
		this.#turnBeganMs = nowMs;
		this.#started = 0;
		return wasQuiet;
	}
}
