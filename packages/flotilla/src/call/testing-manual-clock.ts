import type { Clock, Timer } from '../host/clock.ts';
import { inEmptyContext } from '../node/empty-context.ts';

interface Waiting {
	readonly dueMs: number;
	readonly callback: () => void;
	keepAlive: boolean;
}

/** A clock that moves only when a test advances it. */
export class ManualClock implements Clock {
	#nowMs: number;
	readonly #waiting = new Set<Waiting>();

	/** @param startMs The initial time of the monotonic clock. */
	constructor(startMs = 1_000) {
		this.#nowMs = startMs;
	}

	wallMs(): number {
		return 1_700_000_000_000 + this.#nowMs;
	}

	monotonicMs(): number {
		return this.#nowMs;
	}

	setTimer(delayMs: number, callback: () => void): Timer {
		if (!(delayMs <= 2_147_483_647)) throw new TypeError(`a timer of ${delayMs} ms`);
		const dueMs = this.#nowMs + Math.max(0, delayMs);
		const waiting: Waiting = { dueMs, callback, keepAlive: true };
		this.#waiting.add(waiting);
		return {
			keepAlive: (keep) => {
				waiting.keepAlive = keep;
			},
			cancel: () => {
				this.#waiting.delete(waiting);
			},
		};
	}

	defer(callback: () => void): void {
		// Not in `advance`, which runs one callback after the other without the microtasks between them.
		setImmediate(callback);
	}

	detach<T>(work: () => T): T {
		return inEmptyContext(work);
	}

	/** Advances the time and fires the due timers in order. */
	advance(byMs: number): void {
		const endMs = this.#nowMs + byMs;
		for (;;) {
			const [next] = [...this.#waiting].sort((one, other) => one.dueMs - other.dueMs);
			if (next === undefined || next.dueMs > endMs) break;
			this.#waiting.delete(next);
			this.#nowMs = next.dueMs;
			next.callback();
		}
		this.#nowMs = endMs;
	}

	get timers(): number {
		return this.#waiting.size;
	}

	/** Whether a timer would keep a process alive. */
	get keptAlive(): boolean {
		return [...this.#waiting].some(({ keepAlive }) => keepAlive);
	}
}
