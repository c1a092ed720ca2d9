// The mistakes of a caller for which a call does not start.

import { isConsistency } from '../context/consistency.ts';
import type { Context } from '../context/context.ts';
import { reservedKeyPrefix } from '../context/identity.ts';
import type { Operation } from '../contract/compile-operations.ts';
import { FlotillaError } from '../errors/flotilla-error.ts';
import { CallContext, type InvokeOptions } from './call-context.ts';
import { misuse } from './misuse.ts';

/** Rejects a call from a place that may make none: a transaction, a saga between its steps, or a handler that has failed. */
export function placeError(
	operation: Operation,
	parent: Context | undefined,
): FlotillaError | undefined {
	if (parent?.inTransaction) {
		const message = `${operation.address} was called inside a transaction and did not run.`;
		return new FlotillaError('FLOTILLA_CALL_IN_TX', message);
	}
	if (parent instanceof CallContext && parent.command?.state === 'betweenSteps') {
		const message = `${operation.address} did not run: ${parent.operation.address} called it outside of a step.`;
		return misuse(parent, new FlotillaError('FLOTILLA_CALL_OUTSIDE_STEP', message));
	}
	if (parent instanceof CallContext && operation.kind !== 'query') {
		return innerCommandRejection(operation, parent);
	}
	return undefined;
}

/** The error for a command whose caller must not have any further effect. */
function innerCommandRejection(
	{ address }: Operation,
	{ operation: caller, branch, command, cancellation }: CallContext,
): FlotillaError | undefined {
	if (branch !== undefined) {
		const message = `${address} did not run: ${caller.address}, which calls it, takes part in a transaction of another service.`;
		return new FlotillaError('FLOTILLA_ATOMIC_CALL', message);
	}
	// A cancelled caller passes its own reason on.
	if (command?.failedWith !== undefined && cancellation.reason === undefined) {
		const message = `${address} did not run: ${caller.address}, which calls it, has already failed.`;
		return new FlotillaError('FLOTILLA_CALLER_FAILED', message);
	}
	return undefined;
}

/** Rejects an unknown consistency level, and a weak one for a command. */
export function levelError(
	{ kind, address }: Operation,
	level: unknown,
): FlotillaError | undefined {
	if (level === undefined) return undefined;
	if (kind === 'query' ? isConsistency(level) : level === 'strong') return undefined;
	const allowed = kind === 'query' ? "'strong', 'causal' or 'eventual'" : "'strong' for a command";
	const message = `${address} did not run: its option 'consistency' is '${String(level)}', but must be ${allowed}.`;
	return new FlotillaError('FLOTILLA_INPUT_INVALID', message, { details: { operation: address } });
}

/** A handler may pass on the key of a client, which must not reach the record of a key that the platform has made. */
export function reservedKeyError(
	{ address }: Operation,
	options: InvokeOptions | undefined,
): FlotillaError | undefined {
	const key = options?.origin === undefined ? options?.idempotencyKey : undefined;
	if (typeof key !== 'string' || !key.startsWith(reservedKeyPrefix)) return undefined;
	const message = `${address} did not run: idempotency keys that begin with 'flotilla:' are reserved.`;
	const details = { operation: address };
	return new FlotillaError('FLOTILLA_IDEMPOTENCY_KEY_INVALID', message, { details });
}
