import { admissionLimits } from './limits.ts';

const { turnMs, firstStarts, acceptFirstMs } = admissionLimits;

/**
 * Decides how many new requests a saturated process starts in each turn of its event loop. It has no clock.
 *
 * Work in progress, timers and health checks get every turn, so short turns put them before new work. Short turns also keep the
 * sockets read, so that requests wait where their delay can be measured. The number of starts doubles while turns are short and
 * falls while they are long. If they stay long with a single start, other work makes them so, and new work gets as much time again.
 */
export class TurnPacer {
	#allowed: number = firstStarts;
	#started = 0;
	#turnBeganMs: number;
	/** The length of a turn without new work, as far as it is known. */
	#otherWorkMs = 0;
	#hasAccepted = false;
	/** The beginning of the latest turn that left no connection waiting. Node.js accepts one in each turn. */
	#acceptedAllMs: number;

	constructor(nowMs: number) {
		this.#turnBeganMs = nowMs;
		this.#acceptedAllMs = nowMs;
	}

	/** The most requests that may start in a turn. */
	get allowed(): number {
		return Math.floor(this.#allowed);
	}

	/** Whether a request may start now. If so, it counts as started. */
	tryStart(nowMs: number): boolean {
		if (this.#started >= this.allowed || this.#yieldsToConnections()) return false;
		if (this.#started > 0 && nowMs - this.#turnBeganMs >= this.#targetMs) return false;
		this.#started++;
		return true;
	}

	/** Notes that a connection was accepted in this turn. */
	accepted(): void {
		this.#hasAccepted = true;
	}

	/** How long a request that arrives now may have waited in the operating system. */
	unseenMs(nowMs: number): number {
		return nowMs - this.#acceptedAllMs;
	}

	/** Begins the next turn. Returns whether the last one was short, and brought neither a start nor a connection. */
	nextTurn(nowMs: number): boolean {
		const lengthMs = nowMs - this.#turnBeganMs;
		const wasQuiet = this.#started === 0 && !this.#hasAccepted && lengthMs < turnMs;
		this.#adapt(lengthMs);
		if (!this.#hasAccepted) this.#acceptedAllMs = nowMs;
		this.#turnBeganMs = nowMs;
		this.#started = 0;
		this.#hasAccepted = false;
		return wasQuiet;
	}

	get #targetMs(): number {
		return turnMs + 2 * this.#otherWorkMs;
	}

	#adapt(lengthMs: number): void {
		const isOtherWork = this.allowed === 1 && lengthMs > this.#targetMs;
		if (isOtherWork || lengthMs < this.#otherWorkMs) this.#otherWorkMs = lengthMs;
		const factor = Math.min(2, Math.max(0.5, this.#targetMs / lengthMs));
		// Starts that were not used say nothing about room for more.
		if (factor < 1 || this.#started >= this.allowed) {
			this.#allowed = Math.max(1, this.#allowed * factor);
		}
	}

	/** While connections keep waiting, they and new requests alternate, so that a flood of connections cannot stop all work. */
	#yieldsToConnections(): boolean {
		const backlogMs = this.#turnBeganMs - this.#acceptedAllMs - turnMs;
		return backlogMs > 0 && backlogMs % (2 * acceptFirstMs) < acceptFirstMs;
	}
}
