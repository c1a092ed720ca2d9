import { performance } from 'node:perf_hooks';
import type { Clock, Timer } from '../host/clock.ts';
import { inEmptyContext } from './empty-context.ts';

/** Above this delay, Node.js fires immediately. */
const delayMsMax = 2_147_483_647;

/** The clock of the operating system. */
export class NodeClock implements Clock {
	/** The deferred callbacks during a hold. It is no `#` field, so that `Object.create` can derive a clock from this one. */
	private held: (() => void)[] | undefined;

	wallMs(): number {
		return Date.now();
	}

	monotonicMs(): number {
		return performance.now();
	}

	idleMs(): number {
		return performance.nodeTiming.idleTime;
	}

	setTimer(delayMs: number, callback: () => void): Timer {
		// Negated, so that NaN is rejected, too.
		if (!(delayMs <= delayMsMax)) {
			throw new TypeError(`A timer waits at most ${delayMsMax} ms, not ${delayMs}.`);
		}
		return inEmptyContext(() => new NodeTimer(delayMs, callback));
	}

	defer(callback: () => void): void {
		if (this.held === undefined) inEmptyContext(() => setImmediate(callback));
		else this.held.push(callback);
	}

	holdDeferred(keepsHolding: () => boolean): void {
		this.held ??= [];
		const check = (): void => {
			if (keepsHolding()) setImmediate(check);
			else {
				for (const callback of this.held ?? []) setImmediate(callback);
				this.held = undefined;
			}
		};
		inEmptyContext(() => setImmediate(check));
	}

	detach<T>(work: () => T): T {
		return inEmptyContext(work);
	}
}

class NodeTimer implements Timer {
	readonly #dueMs: number;
	/** An empty list stays until it is due, so only short delays may leave one. */
	readonly #isShort: boolean;
	readonly #callback: () => void;
	#handle: NodeJS.Timeout;

	constructor(delayMs: number, callback: () => void) {
		this.#dueMs = performance.now() + delayMs;
		this.#isShort = delayMs <= 10_000;
		this.#callback = callback;
		// Node.js drops the fractions of the delay and of the current time, so it may fire almost a millisecond early. A timer
		// that had to wait again would lose its place among those with the same delay.
		const wholeMs = Math.min(Math.max(0, Math.ceil(delayMs)) + 1, delayMsMax);
		this.#handle = setTimeout(NodeTimer.#expire, wholeMs, this);
	}

	keepAlive(keep: boolean): void {
		if (keep) this.#handle.ref();
		else this.#handle.unref();
	}

	cancel(): void {
		// Node.js has a list for each delay, and drops it with its last timer unless that is unreferenced. Time limits
		// are set and cancelled all the time, and a new list costs more than the timer.
		if (this.#isShort) this.#handle.unref();
		clearTimeout(this.#handle);
	}

	static #expire(this: void, timer: NodeTimer): void {
		// On some systems the event loop has a coarser clock than ours. A deadline that
		// is checked too early would wait for a timer that never comes.
		const earlyMs = timer.#dueMs - performance.now();
		if (earlyMs > 0) {
			const keep = timer.#handle.hasRef();
			timer.#handle = setTimeout(NodeTimer.#expire, Math.ceil(earlyMs), timer);
			timer.keepAlive(keep);
			return;
		}
		timer.#callback();
	}
}
