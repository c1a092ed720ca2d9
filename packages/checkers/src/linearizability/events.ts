import type { Operation } from '../history/operation.ts';
import { compareSpans } from '../history/well-formed.ts';

/** A call or a return. The checker processes them in order of time. */
export interface Event {
	/** The index of the operation. */
	readonly operation: number;
	readonly isCall: boolean;
}

/**
 * Returns the calls of all operations and the returns of those that are `ok`, by time. At equal
 * times calls come first, because an operation precedes another only if it returned strictly before
 * the other's call.
 */
export function eventsOf(operations: readonly Operation[]): Event[] {
	const events: { at: number; event: Event }[] = [];
	for (const [operation, { calledAt, returnedAt, outcome }] of operations.entries()) {
		events.push({ at: calledAt, event: { operation, isCall: true } });
		if (outcome === 'ok') events.push({ at: returnedAt, event: { operation, isCall: false } });
	}
	// The sort is stable, so equal events keep the order of the history.
	events.sort((a, b) => a.at - b.at || Number(b.event.isCall) - Number(a.event.isCall));
	return events.map(({ event }) => event);
}

/**
 * Finds for each operation the previous completed one of the same process, or -1. With a coarse
 * clock their times may overlap, although the client waited for the first.
 */
export function predecessorsOf(operations: readonly Operation[]): Int32Array {
	const predecessors = new Int32Array(operations.length).fill(-1);
	const last = new Map<number | string, number>();
	const indexes = operations.map((_, index) => index);
	const at = (index: number) => operations[index] as Operation;
	indexes.sort((a, b) => compareSpans(at(a), at(b)));
	for (const index of indexes) {
		const { process, outcome, calledAt } = at(index);
		const isUnknown = outcome === 'unknown';
		// A process should end after an operation of unknown outcome. If it does not, and the times
		// overlap, the order is unknown.
		const isBefore = (other: Operation): boolean =>
			other.returnedAt <= calledAt && !(isUnknown && other.calledAt === calledAt);
		let before = last.get(process) ?? -1;
		while (before !== -1 && !isBefore(at(before))) before = predecessors[before] as number;
		predecessors[index] = before;
		if (outcome === 'ok') last.set(process, index);
	}
	return predecessors;
}

/**
 * Cuts the history after the event at `end - 1`: keeps the operations called until then. Those that
 * had not returned get an unknown outcome.
 */
export function cutAfter(
	operations: readonly Operation[],
	events: readonly Event[],
	end: number,
): Operation[] {
	const called = new Set<number>();
	const returned = new Set<number>();
	for (const { operation, isCall } of events.slice(0, end)) {
		(isCall ? called : returned).add(operation);
	}
	return operations
		.map((operation, index) => (returned.has(index) ? operation : withoutResult(operation)))
		.filter((_, index) => called.has(index));
}

function withoutResult({ process, input, calledAt }: Operation): Operation {
	return { process, input, calledAt, returnedAt: Infinity, outcome: 'unknown' };
}
