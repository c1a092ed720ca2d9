import { CallContext } from '../call/call-context.ts';
import { currentContext } from '../context/current.ts';
import { stringOf } from '../errors/error-text.ts';
import type { Host } from '../host/host.ts';

/**
 * Lets a handler forget to await a member of its environment, such as `tx`: its failure does not end the process.
 * It is logged if the command has already returned. A cancelled command returns while its handler still runs
 * and awaits the failure.
 */
export function logLateFailure<T>(host: Host, result: Promise<T>): Promise<T> {
	const context = currentContext();
	result.catch((error: unknown) => {
		if (!(context instanceof CallContext) || context.command?.hasResponded !== true) return;
		if (context.cancellation.reason !== undefined) return;
		context.log.error('a transaction failed after its command had returned', {
			operation: context.operation.address,
			error: stringOf(error),
		});
		host.onHandlerError?.(context.operation.address, error);
	});
	return result;
}
