import type { Operation } from '../history/operation.ts';
import type { AnyModel } from '../models/model.ts';
import { cutAfter, type Event } from './events.ts';

import { type Memory, Search } from './search.ts';

/** The remaining budget of an explanation. */
export interface Allowance {
	steps: number;
	readonly memory: Memory;
}

/** The refuted prefix of a history. */
export interface RefutedPrefix {
	/** The search that refuted it. */
	readonly search: Search;
	/** The search of the next shorter prefix; `undefined` if the budget ended. */
	readonly before: Search | undefined;
	/** The operation whose return refutes the prefix. */
	readonly culprit: Operation;
	/** `false` if the budget ended before shorter prefixes were excluded. */
	readonly isShortest: boolean;
}

/**
 * Finds the earliest return at which the history is refuted; operations in progress then count as
 * of unknown outcome. Uses a binary search, because every prefix of a linearizable history is
 * linearizable. Skips the returns that the full search has passed.
 */
export function findShortestPrefix(
	model: AnyModel,
	whole: Search,
	allowance: Allowance,
): RefutedPrefix {
	const { operations, events } = whole;
	const returns = events.flatMap(({ isCall }, index) => (isCall ? [] : [index]));
	const searchUntil = (rank: number): Search => {
		const end = (returns[rank] as number) + 1;
		const search = new Search(model, cutAfter(operations, events, end), allowance.memory);
		while (allowance.steps > 0 && search.run(1_024) === 'in progress') allowance.steps -= 1_024;
		search.release();
		return search;
	};
	// The prefix at `low` is linearizable, the one at `high` is refuted.
	let low = returns.indexOf(whole.furthestEvent);
	let high = returns.length - 1;
	let found: Search = whole;
	let isShortest = true;
	// The first guess is nearly always right.
	let middle = low;
	while (low < high || (low === high && found === whole)) {
		const search = searchUntil(middle);
		const result = search.run(0);
		if (result === 'refuted') {
			high = middle;
			found = search;
		} else if (result === 'linearizable') low = middle + 1;
		else {
			isShortest = false;
			break;
		}
		middle = (low + high) >>> 1;
	}
	const before = isShortest && high > 0 ? searchUntil(high - 1) : undefined;
	const { operation } = events[returns[high] as number] as Event;
	return {
		search: found,
		before: before?.run(0) === 'linearizable' ? before : undefined,
		culprit: operations[operation] as Operation,
		isShortest,
	};
}
