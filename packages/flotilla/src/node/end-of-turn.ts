/**
 * How many `process.nextTick` in a row a function may await: some libraries settle promises that
 * way.
 */
const TICKS_MAX = 8;

/**
 * Calls `callback` before the event loop continues with the next timer, I/O event or immediate, but
 * after all microtasks that are queued now, and all that those queue.
 *
 * @param mayAwaitTicks Called after the microtasks, and after each further round of ticks and microtasks. `callback` runs
 *   as soon as it returns `false`.
 */
export function endOfTurn(callback: () => void, mayAwaitTicks: () => boolean = always): void {
	let roundsLeft = TICKS_MAX;
	const check = (): void => {
		if (--roundsLeft > 0 && mayAwaitTicks()) afterMicrotasks(check);
		else callback();
	};
	afterMicrotasks(check);
}

const resolved = Promise.resolve();

/**
 * Node runs all ticks before all microtasks, so a tick that a microtask schedules comes after all of them.
 * `queueMicrotask` would also create an async resource.
 */
function afterMicrotasks(callback: () => void): void {
	void resolved.then(() => process.nextTick(callback));
}

function always(): boolean {
	return true;
}
