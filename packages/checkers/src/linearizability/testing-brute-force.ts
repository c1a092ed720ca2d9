import type { Operation } from '../history/operation.ts';
import { type Model, rejected } from '../models/model.ts';

/**
 * Checks linearizability by definition: does the model allow any permutation of all completed
 * operations and some of unknown outcome, in real-time order and session order? Without cache,
 * partitions or plan, so for at most seven operations.
 */
export function isLinearizable<State, Input, Output>(
	model: Specification<State, Input, Output>,
	history: readonly Operation<Input, Output>[],
): boolean {
	const isBefore: Precedence = (a, b, order) =>
		a.outcome === 'ok' && (a.returnedAt < b.calledAt || precedesInProcess(a, b, order));
	return hasOrder(model, history, isBefore, model.init);
}

/** Checks sequential consistency by definition: the same without real time. */
export function isSequential<State, Input, Output>(
	model: Specification<State, Input, Output>,
	history: readonly Operation<Input, Output>[],
): boolean {
	return hasOrder(model, history, precedesInProcess, model.init);
}

type Specification<State, Input, Output> = Pick<Model<State, Input, Output>, 'init' | 'step'>;

type Precedence = (a: Operation, b: Operation, order: readonly Operation[]) => boolean;

function hasOrder<State, Input, Output>(
	model: Specification<State, Input, Output>,
	history: readonly Operation<Input, Output>[],
	isBefore: Precedence,
	initial: State,
): boolean {
	const operations = history.filter(({ outcome }) => outcome !== 'failed');
	if (operations.every(({ outcome }) => outcome === 'unknown')) return true;
	return operations.some((operation, index) => {
		const rest = operations.filter((_, other) => other !== index);
		if (rest.some((other) => isBefore(other, operation, operations))) return false;
		const { input, output, outcome } = operation;
		const after = model.step(initial, input, outcome === 'unknown' ? undefined : output);
		return after !== rejected && hasOrder(model, rest, isBefore, after);
	});
}

function precedesInProcess(a: Operation, b: Operation, order: readonly Operation[]): boolean {
	if (a.outcome !== 'ok' || a.process !== b.process || a.returnedAt > b.calledAt) return false;
	if (b.outcome === 'unknown' && a.calledAt === b.calledAt) return false;
	const areInstants = a.calledAt === b.calledAt && a.returnedAt === b.returnedAt;
	return !areInstants || order.indexOf(a) < order.indexOf(b);
}

/** Combines the objects of a store into one, because brute force does not partition. */
export function byKey<State, Input extends { readonly key: string }, Output>(
	model: Specification<State, Input, Output>,
): Specification<Readonly<Record<string, State>>, Input, Output> {
	return {
		init: {},
		step: (states, input, output) => {
			const after = model.step(states[input.key] ?? model.init, input, output);
			return after === rejected ? rejected : { ...states, [input.key]: after };
		},
	};
}
