import type { Operation } from '../history/operation.ts';
import { compareSpans } from '../history/well-formed.ts';

/**
 * Operations that take effect in this order: those of one process, or a single one of unknown
 * outcome.
 */
export interface Lane {
	readonly operations: readonly Operation[];
	/** Whether the order may omit it. */
	readonly isOptional: boolean;
	/** The operations of another lane that must come first. */
	readonly after: { readonly lane: number; readonly count: number } | undefined;
}

/**
 * Makes a lane for each process, and one for each operation of unknown outcome. Such an operation
 * takes effect after the earlier ones of its process, at any later time, or never. Drops failed
 * operations.
 */
export function lanesOf(history: readonly Operation[]): Lane[] {
	const lanes: { operations: Operation[]; isOptional: false; after: undefined }[] = [];
	const open: Lane[] = [];
	const laneOfProcess = new Map<number | string, number>();
	for (const operation of [...history].sort(compareSpans)) {
		if (operation.outcome === 'failed') continue;
		const lane = laneOfProcess.get(operation.process) ?? lanes.length;
		laneOfProcess.set(operation.process, lane);
		const own = lanes[lane] ?? { operations: [], isOptional: false, after: undefined };
		lanes[lane] = own;
		if (operation.outcome === 'ok') own.operations.push(operation);
		else {
			const after = { lane, count: own.operations.findLastIndex(isBefore(operation)) + 1 };
			open.push({ operations: [operation], isOptional: true, after });
		}
	}
	return [...lanes, ...open];
}

/** Whether the times prove the order. Overlapping times prove nothing. */
const isBefore =
	({ calledAt }: Operation) =>
	(other: Operation): boolean =>
		other.returnedAt <= calledAt && other.calledAt < calledAt;
