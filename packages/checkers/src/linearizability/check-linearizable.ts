import type { Operation } from '../history/operation.ts';
import { checkWellFormed } from '../history/well-formed.ts';
import { limits } from '../limits.ts';
import type { AnyModel, Model } from '../models/model.ts';
import type { Verdict } from '../verdict.ts';
import { explain, type LinearizabilityExplanation, type PartitionReport } from './explain.ts';

import { type Memory, Search, type SearchResult } from './search.ts';

/** The budget of a check. If it is exceeded, the verdict is `unknown`. */
export interface Budget {
	/** Steps of the search; the explanation may take as many again. Default: 50 million. */
	readonly steps?: number;
	/** Approximate memory of the search, in bytes. Default: 512 MiB. */
	readonly memoryBytes?: number;
}

/**
 * Checks whether a history is linearizable (Herlihy and Wing, 1990): each operation takes effect at
 * one instant between its call and its return, and in the order of these instants the model returns
 * the same responses.
 *
 * Searches the independent objects of the model in turns, so that an expensive one does not hide a
 * violation in a cheap one. Stops at the first violation. NP-complete in general; real histories
 * with about ten clients per object take milliseconds.
 *
 * @throws {HistoryError} if no clients can have seen this history: see `checkWellFormed`
 */
export function checkLinearizable<State, Input, Output>(
	model: Model<State, Input, Output>,
	history: readonly Operation<Input, Output>[],
	{ budget = {} }: { readonly budget?: Budget } = {},
): Verdict<LinearizabilityExplanation<Input, Output>> {
	checkWellFormed(history);
	const { steps = limits.searchSteps, memoryBytes = limits.searchMemoryBytes } = budget;
	const memory: Memory = { usedBytes: 0, limitBytes: memoryBytes };
	const searches = [...partition(model, history)].map(([name, operations]) => ({
		name,
		search: new Search(model, operations, memory),
		result: 'in progress' as SearchResult,
	}));
	let stepsLeft = steps;
	let open = searches;
	while (open.length > 0 && stepsLeft > 0) {
		for (const one of open) {
			const turn = Math.min(limits.stepsPerTurn, stepsLeft);
			stepsLeft -= turn;
			one.result = one.search.run(turn);
			if (one.result === 'in progress') continue;
			one.search.release();
			if (one.result === 'refuted') {
				const reports = searches.map(({ name, search, result }) =>
					reportOf(name, search, result === 'linearizable'),
				);
				const allowance = { steps, memory: { usedBytes: 0, limitBytes: memoryBytes } };
				const found = explain(model, one.name, one.search, reports, allowance);
				// Its operations are those of the history.
				return {
					verdict: 'violation',
					explanation: found as LinearizabilityExplanation<Input, Output>,
				};
			}
		}
		open = open.filter(({ result }) => result === 'in progress');
	}
	const unfinished = searches.filter(({ result }) => result !== 'linearizable');
	if (unfinished.length === 0) return { verdict: 'ok' };
	return { verdict: 'unknown', reason: reasonOf(unfinished, { steps, memoryBytes }) };
}

/** Groups the operations by object, in the order of the history, without failed ones. */
function partition(model: AnyModel, history: readonly Operation[]): Map<string, Operation[]> {
	const effective = history.filter(({ outcome }) => outcome !== 'failed');
	return Map.groupBy(effective, ({ input }) => model.partitionOf?.(input) ?? '');
}

function reportOf(name: string, search: Search, isLinearizable: boolean): PartitionReport {
	const indexes = isLinearizable ? search.order : (search.deadEnds[0]?.order ?? search.order);
	const longest = indexes.map((index) => search.operations[index] as Operation);
	return { partition: name, isLinearizable, operations: search.operations.length, longest };
}

function reasonOf(
	unfinished: readonly { readonly name: string; readonly result: string }[],
	{ steps, memoryBytes }: Required<Budget>,
): string {
	const outOfMemory = unfinished.some(({ result }) => result === 'out of memory');
	const spent = outOfMemory ? `${memoryBytes} bytes of memory` : `${steps} steps`;
	const names = unfinished.map(({ name }) => name).filter((name) => name !== '');
	const where = names.length === 0 ? '' : ` for ${names.slice(0, 5).join(', ')}`;
	const more = names.length > 5 ? ` and ${names.length - 5} more` : '';
	return `the search ended undecided${where}${more} after ${spent}`;
}
