import { Cancellation } from './cancellation.ts';
import type { Context } from './context.ts';
import type { Principal } from './principal.ts';
import type { TraceContext } from './trace-context.ts';

/** The context of work for which no user waits, such as the delivery of an event. It has no deadline. */
export function backgroundContext(trace: TraceContext, principal?: Principal): Context {
	return {
		trace,
		deadlineMs: Number.POSITIVE_INFINITY,
		priority: 'background',
		principal,
		peer: undefined,
		cancellation: new Cancellation(),
		inTransaction: false,
	};
}
