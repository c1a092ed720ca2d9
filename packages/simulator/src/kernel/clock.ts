import type { Clock, Timer } from 'flotilla/engine';
import { type Kernel, runAs, type SimulatedProcess } from './kernel.ts';
import { MICROSECOND_MS } from './scheduler.ts';

/** Makes the clock of a simulated process: virtual time with the error of its machine. */
export function clockOf(kernel: Kernel, process: SimulatedProcess): Clock {
	let lastDeferMs = 0;
	return {
		wallMs: () => process.wallMs(),
		monotonicMs: () => process.monotonicMs(),
		setTimer: (delayMs, callback): Timer => {
			// A timer must not fire early because of rounding to microseconds.
			const trueMs = process.trueDelayMs(Math.max(0, delayMs)) + MICROSECOND_MS;
			const event = kernel.after(trueMs, process, 'timer', process.incarnation, callback);
			return { cancel: () => event.cancel(), keepAlive: () => {} };
		},
		defer: (callback) => {
			// The turns of one process run in order, unlike those of different processes.
			lastDeferMs = Math.max(kernel.nowMs, lastDeferMs + MICROSECOND_MS);
			const waitMs = lastDeferMs - kernel.nowMs;
			kernel.after(waitMs, process, 'turn', process.incarnation, callback);
		},
		detach: (work) => runAs(process, work),
	};
}
