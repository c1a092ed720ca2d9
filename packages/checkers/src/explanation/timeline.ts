import type { Operation } from '../history/operation.ts';
import { limits } from '../limits.ts';

/** The data for the diagram of a violation: operations, times and highlights. */
export interface Timeline {
	readonly bars: readonly Bar[];
	/** Indexes of bars, drawn as numbered steps. */
	readonly order?: readonly number[];
	/**
	 * The meaning of `order`. Default: `serial`.
	 * - `serial`: points in time of a longest possible order, from left to right.
	 * - `way`: each operation must come before the next, regardless of the times.
	 * - `cycle`: the last operation must also come before the first.
	 */
	readonly shape?: 'serial' | 'way' | 'cycle';
	/** A caption for the picture. */
	readonly caption?: string;
}

/** One operation or transaction in a row of its process. */
export interface Bar {
	readonly process: number | string;
	/** Such as `get x → 3`. The diagram shortens long labels; the tooltip has the full text. */
	readonly label: string;
	/** In any unit; only its order is drawn. */
	readonly from: number;
	/** `Infinity` for an operation without a response: the bar continues to the edge. */
	readonly to: number;
	/**
	 * `culprit`: the operation fits into no order. `unknown`: it may or may not have taken effect.
	 */
	readonly tone: 'plain' | 'culprit' | 'unknown';
}

/** Makes the bar of an operation. */
function barOf(operation: Operation, label: string, isCulprit = false): Bar {
	const { process, calledAt, returnedAt, outcome } = operation;
	const tone = isCulprit ? 'culprit' : outcome === 'unknown' ? 'unknown' : 'plain';
	return { process, label, from: calledAt, to: returnedAt, tone };
}

/**
 * Selects the operations for a diagram and highlights the culprits. If there are too many, it keeps
 * the last ones and the culprits.
 */
export function timelineOf<Input, Output>(
	operations: readonly Operation<Input, Output>[],
	label: (operation: Operation<Input, Output>) => string,
	culprits: ReadonlySet<Operation<Input, Output>>,
	{ order, shape }: NumberedSteps<Input, Output> = {},
): Timeline {
	const first = Math.max(0, operations.length - limits.operationsDrawn);
	const drawn = operations.filter((one, index) => index >= first || culprits.has(one));
	const places = new Map(drawn.map((one, place) => [one, place]));
	return {
		bars: drawn.map((one) => barOf(one, label(one), culprits.has(one))),
		...(order && { order: order.flatMap((one) => places.get(one) ?? []) }),
		...(shape && { shape }),
	};
}

interface NumberedSteps<Input, Output> {
	readonly order?: readonly Operation<Input, Output>[];
	readonly shape?: 'serial' | 'way' | 'cycle';
}
