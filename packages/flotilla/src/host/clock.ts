/**
 * The clock. Durations are in milliseconds and may have a fraction. Callbacks run in an empty async
 * context, as with `detach`.
 */
export interface Clock {
	/** Milliseconds since 1970-01-01T00:00Z. May jump in both directions: never measure with it. */
	wallMs(): number;

	/** Milliseconds since an arbitrary time. Never goes back. For durations and deadlines. */
	monotonicMs(): number;

	/**
	 * Milliseconds that the event loop has spent waiting for something to do. It does not advance while the process is saturated.
	 * Absent where code takes no time, as in a simulation.
	 */
	idleMs?(): number;

	/**
	 * Calls `callback` once, after at least `delayMs`, in a new turn of the event loop.
	 *
	 * @param delayMs 0 to 2_147_483_647; a negative delay counts as 0.
	 * @param callback Must not throw: nothing would catch it.
	 */
	setTimer(delayMs: number, callback: () => void): Timer;

	/**
	 * Calls `callback` in a new turn, after all microtasks that are queued now, and all that those
	 * queue. Code that is still pending then waits for something outside.
	 */
	defer(callback: () => void): void;

	/**
	 * Holds back the callbacks that are deferred from now on, so that the event loop gets short turns for input. They keep their
	 * order. Absent where code takes no time.
	 *
	 * @param keepsHolding Called once in each turn, until it returns `false`.
	 */
	holdDeferred?(keepsHolding: () => boolean): void;

	/**
	 * Calls `work` now, in an empty async context: outside of any call, and without the stores that any
	 * `AsyncLocalStorage` has for the calling code. Start all work with it that outlives its caller or serves others.
	 */
	detach<T>(work: () => T): T;
}

/** A pending timer keeps its process alive, unless `keepAlive(false)` was called. */
export interface Timer {
	/** Sets whether this timer keeps the process alive; `true` at first. */
	keepAlive(keep: boolean): void;
	/** Cancels the callback. Does nothing if it has already run. */
	cancel(): void;
}
