import { AsyncLocalStorage } from 'node:async_hooks';
import type { Context } from './context.ts';

// The only one: each further AsyncLocalStorage adds about 200 ns to every call.
const storage = new AsyncLocalStorage<Context>();

/** The context of the running code; `undefined` outside any call. */
export function currentContext(): Context | undefined {
	return storage.getStore();
}

/** The tenant for which the running code works; `undefined` if there is none. */
export function currentTenant(): string | undefined {
	const context = storage.getStore();
	return context?.principal?.tenant ?? context?.tenant;
}

/** Runs `work`, with everything that it awaits, in `context`. `Clock.detach` leaves it. */
export function runInContext<A, B, R>(context: Context, work: (a: A, b: B) => R, a: A, b: B): R {
	return storage.run(context, work, a, b);
}
