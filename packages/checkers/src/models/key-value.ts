import type { Operation } from '../history/operation.ts';
import { hashValue } from './hashing.ts';
import { type Model, rejected, type Value } from './model.ts';
import { showCall, showValue } from './showing.ts';

/** An operation on a key-value store. */
export type KeyValueInput =
	| { readonly kind: 'get'; readonly key: string }
	| { readonly kind: 'put'; readonly key: string; readonly value: Value }
	/** Appends to a string. An absent key counts as the empty string. */
	| { readonly kind: 'append'; readonly key: string; readonly value: string }
	| {
			readonly kind: 'cas';
			readonly key: string;
			readonly expected: Value;
			readonly value: Value;
	  }
	| { readonly kind: 'delete'; readonly key: string };

/**
 * `get`: the value, `null` if absent. `cas`: whether the expected value was there. `delete`:
 * whether there was a value, or `null` if the store does not say. `put`, `append`: `null`.
 */
export type KeyValueOutput = Value;

/**
 * A key-value store, in which each key is a separate object. An absent key equals one with the
 * value `null`.
 */
export function keyValue(initial: Value = null): Model<Value, KeyValueInput, KeyValueOutput> {
	return {
		name: 'kv',
		init: initial,
		step,
		changesNothing: ({ kind }, output) =>
			kind === 'get' || ((kind === 'cas' || kind === 'delete') && output === false),
		equals: Object.is,
		hash: hashValue,
		partitionOf: ({ key }) => key,
		describe,
		describeState: showValue,
	};
}

function step(
	state: Value,
	input: KeyValueInput,
	output: KeyValueOutput | undefined,
): Value | typeof rejected {
	switch (input.kind) {
		case 'get':
			return output === undefined || output === state ? state : rejected;
		case 'put':
			return input.value;
		case 'append':
			return `${state ?? ''}${input.value}`;
		case 'delete': {
			const isPresent = state !== null;
			return typeof output === 'boolean' && output !== isPresent ? rejected : null;
		}
		case 'cas': {
			const isHit = state === input.expected;
			if (output !== undefined && output !== isHit) return rejected;
			return isHit ? input.value : state;
		}
	}
}

function describe(operation: Operation<KeyValueInput, KeyValueOutput>): string {
	const { input, output } = operation;
	switch (input.kind) {
		case 'get':
			return showCall(`get ${input.key}`, operation, showValue(output));
		case 'put':
		case 'append':
			return showCall(`${input.kind} ${input.key} ${showValue(input.value)}`, operation);
		case 'delete': {
			const result = typeof output === 'boolean' ? (output ? 'done' : 'absent') : undefined;
			return showCall(`delete ${input.key}`, operation, result);
		}
		case 'cas': {
			const change = `${showValue(input.expected)} to ${showValue(input.value)}`;
			return showCall(`cas ${input.key} ${change}`, operation, output ? 'done' : 'rejected');
		}
	}
}
