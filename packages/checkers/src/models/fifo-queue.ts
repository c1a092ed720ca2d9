import type { Operation } from '../history/operation.ts';
import { hashValue, mix } from './hashing.ts';
import { type Model, rejected, type Value } from './model.ts';
import { showCall, showValue } from './showing.ts';

/** An operation on a queue. */
export type QueueInput =
	{ readonly kind: 'enqueue'; readonly value: Value } | { readonly kind: 'dequeue' };

/** The dequeued value, or `null` if the queue was empty; `null` for an enqueue. */
export type QueueOutput = Value;

/** A queue, first in, first out. Each value is taken once. Values must not be `null`. */
export function fifoQueue(): Model<readonly Value[], QueueInput, QueueOutput> {
	return {
		name: 'queue',
		init: [],
		step,
		changesNothing: ({ kind }, output) => kind === 'dequeue' && output === null,
		equals: (a, b) => a === b || (a.length === b.length && a.every((one, at) => one === b[at])),
		hash: (state) => state.reduce((hash: number, value) => mix(hash, hashValue(value)), 7),
		describe,
		describeState: (state) => `[${state.map(showValue).join(', ')}]`,
	};
}

function step(
	state: readonly Value[],
	input: QueueInput,
	output: QueueOutput | undefined,
): readonly Value[] | typeof rejected {
	if (input.kind === 'enqueue') return [...state, input.value];
	const head = state[0] ?? null;
	if (output !== undefined && output !== head) return rejected;
	return state.length === 0 ? state : state.slice(1);
}

function describe(operation: Operation<QueueInput, QueueOutput>): string {
	const { input, output } = operation;
	if (input.kind === 'enqueue') return showCall(`enqueue ${showValue(input.value)}`, operation);
	const result = output === null ? 'empty' : showValue(output);
	return showCall('dequeue', operation, result);
}
