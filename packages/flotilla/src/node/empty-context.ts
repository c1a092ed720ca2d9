import { AsyncResource } from 'node:async_hooks';

const empty = new AsyncResource('flotilla');

// A resource has the async context of the code that created it, which here is a request if that has imported this module
// lazily. Node.js has no API to clear a context, so this drops it from the resource.
const frame = Object.getOwnPropertySymbols(empty).find(
	({ description }) => description === 'context_frame',
);
if (frame !== undefined) Reflect.set(empty, frame, undefined);

/** Runs `work` in an async context in which every `AsyncLocalStorage` is empty. */
export function inEmptyContext<T>(work: () => T): T {
	return empty.runInAsyncScope(work);
}
