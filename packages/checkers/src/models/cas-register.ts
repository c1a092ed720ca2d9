import type { Operation } from '../history/operation.ts';
import { hashValue } from './hashing.ts';
import { type Model, rejected, type Value } from './model.ts';
import { showCall, showValue } from './showing.ts';

/** An operation on a register with compare-and-set. */
export type CasRegisterInput =
	| { readonly kind: 'read' }
	| { readonly kind: 'write'; readonly value: Value }
	| { readonly kind: 'cas'; readonly expected: Value; readonly value: Value };

/** The value that a read returned; whether a compare-and-set succeeded; null for a write. */
export type CasRegisterOutput = Value;

/**
 * A value with compare-and-set. A compare-and-set that returned `false` observed another value,
 * like a read.
 */
export function casRegister(
	initial: Value = null,
): Model<Value, CasRegisterInput, CasRegisterOutput> {
	return {
		name: 'cas-register',
		init: initial,
		step,
		changesNothing: ({ kind }, output) => kind === 'read' || (kind === 'cas' && output === false),
		equals: Object.is,
		hash: hashValue,
		describe,
		describeState: showValue,
	};
}

function step(
	state: Value,
	input: CasRegisterInput,
	output: CasRegisterOutput | undefined,
): Value | typeof rejected {
	if (input.kind === 'write') return input.value;
	if (input.kind === 'read') return output === undefined || output === state ? state : rejected;
	const isHit = state === input.expected;
	if (output !== undefined && output !== isHit) return rejected;
	return isHit ? input.value : state;
}

function describe(operation: Operation<CasRegisterInput, CasRegisterOutput>): string {
	const { input, output } = operation;
	if (input.kind === 'read') return showCall('read', operation, showValue(output));
	if (input.kind === 'write') return showCall(`write ${showValue(input.value)}`, operation);
	const call = `cas ${showValue(input.expected)} to ${showValue(input.value)}`;
	return showCall(call, operation, output === true ? 'done' : 'rejected');
}
