import { AsyncLocalStorage } from 'node:async_hooks';
import type { Callable, Patches } from './patch.ts';
import { currentRun } from './run.ts';

/**
 * A separate queue for `process.nextTick` of processes. An exception from Node's own queue, or
 * stopping a loop in it, would end the real process.
 */
let queue: (() => void)[] = [];

export function patchNextTick(patches: Patches): void {
	patches.virtual(process, 'nextTick', (_, [callback, ...args], original) => {
		if (typeof callback !== 'function') return original();
		const resume = AsyncLocalStorage.snapshot();
		queue.push(() => resume(() => (callback as Callable)(...args)));
		return undefined;
	});
}

/** Runs all queued ticks, and those that they queue. @returns Whether there were any. */
export function runTicks(): boolean {
	if (queue.length === 0) return false;
	while (queue.length > 0) {
		const ticks = queue;
		queue = [];
		for (const tick of ticks) {
			try {
				tick();
			} catch (error) {
				currentRun().onUncaught(error);
			}
		}
	}
	return true;
}

/** Drops the ticks that a run has left behind. */
export function clearTicks(): void {
	queue = [];
}
