// The async context is what every `AsyncLocalStorage` holds: ours, and those of loggers, tracers and the app itself.
// A queue, a timer or a socket passes on the context of whichever code started it, so their callbacks must not rely on it.
import { AsyncResource } from 'node:async_hooks';

/** Runs a function in an async context that was captured earlier. */
export type InAsyncContext = <T>(work: () => T) => T;

/** Captures the current async context. It costs a fraction of `AsyncLocalStorage.snapshot()`. */
export function captureAsyncContext(): InAsyncContext {
	const resource = new AsyncResource('flotilla');
	return (work) => resource.runInAsyncScope(work);
}

/** Returns a function that runs `work` in the current async context, wherever it is called. */
export function bindAsyncContext<A, R>(work: (argument: A) => R): (argument: A) => R {
	const resource = new AsyncResource('flotilla');
	return (argument) => resource.runInAsyncScope(work, undefined, argument);
}

/** Returns an iterable that produces its values in the current async context. A generator would run in its reader's. */
export function bindIterable<T>(values: AsyncIterable<T>): AsyncIterable<T> {
	const inContext = captureAsyncContext();
	return {
		[Symbol.asyncIterator]() {
			const iterator = inContext(() => values[Symbol.asyncIterator]());
			return {
				next: () => inContext(() => iterator.next()),
				return: async (value) =>
					(await inContext(() => iterator.return?.())) ?? { done: true, value },
			};
		},
	};
}
