import type { Operation } from '../history/operation.ts';

/** Returned by `step` if no correct object could have returned this output in this state. */
export const rejected: unique symbol = Symbol('rejected');

/**
 * A sequential specification: the behaviour of a correct object with one client at a time. Inputs
 * are plain data, as in JSON. States are immutable: a step returns a new one or the same.
 */
export interface Model<State, Input, Output> {
	readonly name: string;
	readonly init: State;
	/**
	 * Returns the state after `input` returned `output` in `state`, or `rejected`. If the outcome is
	 * unknown, `output` is `undefined`: returns the state after the effect, or `rejected` if it was
	 * impossible.
	 */
	step(state: State, input: Input, output: Output | undefined): State | typeof rejected;
	equals(a: State, b: State): boolean;
	/** A 32-bit hash; equal states have equal hashes. */
	hash(state: State): number;
	/**
	 * The name of the independent object that the operation uses. A history is linearizable if it is
	 * for each object (Herlihy and Wing's locality), and checking objects separately is much cheaper.
	 */
	partitionOf?(input: Input): string;
	/**
	 * Whether an operation with this output never changes the state: a read, a failed
	 * compare-and-set. This makes the search much shorter, but must hold for all states.
	 */
	changesNothing?(input: Input, output: Output): boolean;
	/** Formats an operation with its output: `get x → 3`. */
	describe(operation: Operation<Input, Output>): string;
	/** Formats a state: `x = 3`. */
	describeState(state: State): string;
}

/** The value of a register or key. */
export type Value = string | number | boolean | null;

/** A model for code that only passes its states, inputs and outputs on. */
export type AnyModel = Model<unknown, unknown, unknown>;
