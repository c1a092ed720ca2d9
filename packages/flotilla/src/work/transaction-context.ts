import type { Context } from '../context/context.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';

/** Marks the context: code in a transaction may await only its statements. */
export function transactionContext(outer: Context): Context {
	const { trace, deadlineMs, priority, principal, peer, cancellation } = outer;
	return { trace, deadlineMs, priority, principal, peer, cancellation, inTransaction: true, outer };
}

/**
 * Checks for cancellation once a connection or a row is free. A slow database must not work for callers that have
 * left, or every retry would lengthen its queue.
 */
export function rejectCancelled({ cancellation: { reason } }: Context): void {
	if (reason === undefined) return;
	const message = 'The call was cancelled while it waited for its database.';
	throw new FlotillaError(reason.code, message, { effect: 'none', cause: reason });
}
