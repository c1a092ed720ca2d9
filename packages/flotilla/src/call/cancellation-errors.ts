import type { Operation } from '../contract/compile-operations.ts';
import { type Effect, FlotillaError } from '../errors/flotilla-error.ts';
import type { CallContext } from './call-context.ts';

/** The possible effect of a call that is still running when its caller stops waiting. */
export function effectWhileRunning({ command }: CallContext): Effect {
	if (command === undefined) return 'none';
	return command.effect === 'done' ? 'done' : 'unknown';
}

/** The error of a call that exceeded its deadline. */
export function deadlineError(
	{ address }: Operation,
	effect: Effect = 'none',
	why = '',
): FlotillaError {
	const message = `${address} did not finish before its deadline${why}.`;
	const details = { operation: address };
	return new FlotillaError('FLOTILLA_DEADLINE_EXCEEDED', message, { effect, details });
}

/** The error of a call that is still in flight when its stopping process has waited for `drainMs`. */
export function drainTimeoutError(
	{ address }: Operation,
	effect: Effect,
	drainMs: number,
): FlotillaError {
	const message = `${address} was cancelled: its service is stopping, and has waited for ${drainMs} ms (limit 'drainMs').`;
	const details = { operation: address, isShutdown: true };
	return new FlotillaError('FLOTILLA_UNAVAILABLE', message, { effect, details });
}

/** The error of a streaming call that is still open when its process stops. */
export function stoppingError({ address }: Operation): FlotillaError {
	const message = `${address} was cancelled: its service is stopping.`;
	const details = { operation: address };
	return new FlotillaError('FLOTILLA_UNAVAILABLE', message, { effect: 'none', details });
}

/** The error of a call that was cancelled through its caller. */
export function cancelledError(call: CallContext, reason: FlotillaError): FlotillaError {
	const { address } = call.operation;
	const message = `${address} was cancelled by its caller: ${reason.code}.`;
	const details = { operation: address };
	const effect = effectWhileRunning(call);
	return new FlotillaError(reason.code, message, { effect, details, cause: reason });
}

/** The error of a call whose caller had already been cancelled. */
export function notStartedError({ address }: Operation, reason: FlotillaError): FlotillaError {
	const message = `${address} was not started: its caller was already cancelled.`;
	const details = { operation: address };
	return new FlotillaError(reason.code, message, { effect: 'none', details, cause: reason });
}
