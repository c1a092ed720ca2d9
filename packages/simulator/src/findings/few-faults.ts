import type { FaultRecord } from '../kernel/fault-decisions.ts';
import type { Report } from '../simulation/report.ts';
import type { Attempts, Replay } from './attempts.ts';
import { shrink } from './shrink.ts';

/** How many other seeds are tried without faults. */
const OTHER_SEEDS = 5;

/** More faults than a single kind usually has. */
const MANY = 12;

/** Looks for a seed that fails without faults, because many races only need another order of events. */
export async function withoutFaults(
	whole: Replay,
	attempts: Attempts,
	otherSeeds: number = OTHER_SEEDS,
): Promise<Replay | undefined> {
	for (const replay of quietReplays(whole, otherSeeds)) {
		if (await attempts.fails(replay)) return replay;
	}
	return undefined;
}

/** A seed and those after it, without faults. */
export function quietReplays(whole: Replay, otherSeeds: number): readonly Replay[] {
	return Array.from({ length: 1 + otherSeeds }, (_, index) => ({
		...whole,
		seed: whole.seed + index,
		only: [],
	}));
}

/**
 * Removes faults from a run while the same failure remains.
 *
 * @param whole The options of that run.
 */
export async function withFewFaults(
	whole: Replay,
	{ faults, isGenerated }: Report,
	attempts: Attempts,
): Promise<Replay> {
	const fails = (only: readonly string[]) => attempts.fails({ ...whole, only });
	const ids = await ofOneKind(faults, isGenerated ? faults.filter(isLikely) : [], fails);
	const only = await shrink(ids, fails);
	if (only.length < faults.length || whole.only !== undefined) return { ...whole, only };
	// The seed alone says the same as a long list. And faults that depend on each other's times cannot be replayed by id.
	return only.length <= MANY && (await fails(only)) ? { ...whole, only } : whole;
}

/** The faults that a workload aims at its calls, and late events, are the likeliest to suffice. */
function isLikely({ isAimed, fault }: FaultRecord): boolean {
	return isAimed || fault === 'point.delivery-late';
}

/** Looks for a single kind of fault that suffices, because many bugs need only one kind. */
async function ofOneKind(
	faults: readonly FaultRecord[],
	likely: readonly FaultRecord[],
	fails: (only: readonly string[]) => Promise<boolean>,
): Promise<readonly string[]> {
	const ids = faults.map(({ id }) => id);
	if (ids.length < MANY) return ids;
	for (const kind of new Set([...likely, ...faults].map(({ fault }) => fault))) {
		const own = faults.filter(({ fault }) => fault === kind).map(({ id }) => id);
		if (await fails(own)) return own;
	}
	return ids;
}
