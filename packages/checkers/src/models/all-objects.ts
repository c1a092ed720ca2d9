import { hashText, mix } from './hashing.ts';
import { type Model, rejected } from './model.ts';

/**
 * Combines all independent objects of a model into one. With real-time order, each object can be
 * checked on its own. Without it, a history may be valid for each object and still be invalid as a
 * whole.
 */
export function allObjects<State, Input, Output>(
	model: Model<State, Input, Output>,
): Model<ReadonlyMap<string, State>, Input, Output> {
	const { partitionOf = () => '' } = model;
	const of = (states: ReadonlyMap<string, State>, name: string): State =>
		states.has(name) ? (states.get(name) as State) : model.init;
	return {
		...model,
		init: new Map(),
		step: (states, input, output) => {
			const name = partitionOf(input);
			const before = of(states, name);
			const after = model.step(before, input, output);
			if (after === rejected) return rejected;
			return model.equals(before, after) ? states : new Map(states).set(name, after);
		},
		// An object in its initial state equals one without operations.
		equals: (a, b) =>
			a === b || [...a.keys(), ...b.keys()].every((name) => model.equals(of(a, name), of(b, name))),
		hash: (states) => {
			let hash = 0;
			for (const [name, state] of states) {
				if (!model.equals(state, model.init)) hash ^= mix(hashText(name), model.hash(state));
			}
			return hash;
		},
		describeState: (states) => {
			if (model.partitionOf === undefined) return model.describeState(of(states, ''));
			const shown = [...states].map(([name, state]) => `${name} = ${model.describeState(state)}`);
			return shown.length === 0 ? 'nothing' : shown.sort().join(', ');
		},
	};
}
