const resolved = Promise.resolve();

/**
 * Calls `callback` before the event loop continues with the next timer, I/O event or immediate, but
 * after all microtasks that are queued now, and all that those queue.
 *
 * Node runs all ticks before all microtasks, so a tick that a microtask schedules comes after all
 * of them.
 *
 * @param needsTicks Called after the microtasks. While it returns `true`, a further round of ticks and microtasks runs.
 */
export function endOfTurn(callback: () => void, needsTicks?: () => boolean): void {
	const check = (): void => (needsTicks?.() ? endOfTurn(callback, needsTicks) : callback());
	// `queueMicrotask` would also create an async resource.
	void resolved.then(() => process.nextTick(check));
}
