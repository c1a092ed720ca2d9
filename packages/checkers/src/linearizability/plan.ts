import type { Operation } from '../history/operation.ts';
import type { AnyModel } from '../models/model.ts';
import { type Event, predecessorsOf } from './events.ts';

/**
 * Facts about the operations, computed before the search. All arrays except `unknown` and `twins`
 * are indexed by operation.
 */
export interface Plan {
	/** The event of the call. */
	readonly callOf: Int32Array;
	/** The event of the return; -1 without a response. */
	readonly returnOf: Int32Array;
	/** The slot of the operation while it is open; -1 without a response. */
	readonly slotOf: Int32Array;
	/** The previous operation in the same slot, or -1. */
	readonly slotBefore: Int32Array;
	readonly bitOf: Int32Array;
	/** The previous completed operation of the same process, or -1. */
	readonly predecessors: Int32Array;
	readonly changesNothing: readonly boolean[];
	/** Operations of unknown outcome, by time of call. */
	readonly unknown: readonly number[];
	/** For each of these, the last earlier one with the same input, or -1. */
	readonly twins: readonly number[];
	/** The largest number of completed operations that were open at once. */
	readonly slots: number;
	/** The number of words for operations of unknown outcome. */
	readonly unknownWords: number;
}

/** Assigns slots, and finds orders that the search can skip. */
export function planOf(
	model: AnyModel,
	operations: readonly Operation[],
	events: readonly Event[],
): Plan {
	const noneYet = (): Int32Array => new Int32Array(operations.length).fill(-1);
	const [callOf, returnOf, slotOf, slotBefore] = [noneYet(), noneYet(), noneYet(), noneYet()];
	const unknown: number[] = [];
	const lastIn: number[] = [];
	const free: number[] = [];
	for (const [at, { operation, isCall }] of events.entries()) {
		(isCall ? callOf : returnOf)[operation] = at;
		if (!isCall) free.push(slotOf[operation] as number);
		else if (operations[operation]?.outcome === 'unknown') unknown.push(operation);
		else {
			const slot = free.pop() ?? lastIn.length;
			slotOf[operation] = slot;
			slotBefore[operation] = lastIn[slot] ?? -1;
			lastIn[slot] = operation;
		}
	}
	const unknownWords = Math.ceil(unknown.length / 32);
	const bitOf = slotOf.map((slot) => unknownWords * 32 + slot);
	for (const [bit, operation] of unknown.entries()) bitOf[operation] = bit;
	return {
		callOf,
		returnOf,
		slotOf,
		slotBefore,
		bitOf,
		unknown,
		unknownWords,
		slots: lastIn.length,
		twins: twinsOf(operations, unknown),
		predecessors: predecessorsOf(operations),
		changesNothing: operations.map(
			({ input, output, outcome }) =>
				outcome === 'ok' && model.changesNothing?.(input, output) === true,
		),
	};
}

/** Compares inputs by their JSON, because they are plain data. */
function twinsOf(operations: readonly Operation[], unknown: readonly number[]): number[] {
	const last = new Map<string, number>();
	return unknown.map((operation) => {
		const said = JSON.stringify(operations[operation]?.input);
		const twin = last.get(said) ?? -1;
		last.set(said, operation);
		return twin;
	});
}
