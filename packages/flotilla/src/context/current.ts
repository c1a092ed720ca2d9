import { AsyncLocalStorage, AsyncResource } from 'node:async_hooks';
import { FlotillaError } from '../errors/flotilla-error.ts';
import type { Context } from './context.ts';

// The only one that every call enters: each further AsyncLocalStorage adds about 200 ns to every call.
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

/** See `requireTenant` of the environment. */
export function requireTenant(): string {
	const tenant = currentTenant();
	if (tenant !== undefined) return tenant;
	const message = 'This operation works for a tenant, but its caller has none.';
	throw new FlotillaError('FLOTILLA_FORBIDDEN', message, { details: { lacksTenant: true } });
}

/** Runs `work`, with everything that it awaits, in `context`. `Clock.detach` leaves it. */
export function runInContext<A, B, R>(context: Context, work: (a: A, b: B) => R, a: A, b: B): R {
	// `storage.run` copies the stores of all storages twice. A scope restores them without the second copy.
	return new AsyncResource('flotilla').runInAsyncScope(
		enter<A, B, R>,
		undefined,
		context,
		work,
		a,
		b,
	);
}

function enter<A, B, R>(context: Context, work: (a: A, b: B) => R, a: A, b: B): R {
	storage.enterWith(context);
	return work(a, b);
}
