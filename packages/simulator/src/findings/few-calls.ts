import { keyOfFailure } from '../kernel/assertions.ts';
import type { Report } from '../simulation/report.ts';
import type { ScriptedCall } from '../workload/script/script.ts';
import type { Attempts, Replay } from './attempts.ts';
import { quietReplays, withFewFaults, withoutFaults } from './few-faults.ts';
import { likelyFaults } from './likely-faults.ts';

type Calls = readonly ScriptedCall[];

/** With the first one, they cover each pace of `ScriptedUsers`. */
const OTHER_SEEDS = 2;
/** The search gets this share of all attempts. If no replay fails, the others are left for runs with the generator. */
const SEARCH_SHARE = 0.4;
/** The story is waiting, and hardly changes with the last few calls. */
const REMOVAL_SHARE = 0.25;

/**
 * Shrinks a generated workload by replaying some of its calls (Scott et al., NSDI 2016). The generator learns from responses,
 * so without any one fault it makes other calls, and that fault would seem necessary.
 *
 * @returns `undefined` if the run has no script, its scenario needs the generator, or no replay fails in the same way.
 */
export async function withFewCalls(first: Report, attempts: Attempts): Promise<Replay | undefined> {
	const { calls: all = [], slices = {} } = first.script ?? {};
	const own = slices[keyOfFailure(attempts.failure)] ?? [];
	if (own.length === 0 || (await needsGenerator(first, attempts))) return undefined;
	const found = await attempts.withShare(SEARCH_SHARE, async () => {
		for (const slice of own) {
			const replay = await reproduce(
				first,
				all.filter(({ id }) => slice.includes(id)),
				attempts,
			);
			if (replay !== undefined) return replay;
		}
		return undefined;
	});
	if (found === undefined) return undefined;
	const replay = await withFewFaults(found.replay, found.report, attempts);
	const calls = await attempts.withShare(REMOVAL_SHARE, () =>
		removeCalls(replay.calls ?? [], own[0] ?? [], (some) =>
			attempts.fails({ ...replay, calls: some }),
		),
	);
	const small = { ...replay, calls };
	// Among fewer calls, another order of events may do what a fault did.
	return small.only?.length === 0
		? small
		: ((await withoutFaults(small, attempts, OTHER_SEEDS)) ?? small);
}

/** A scenario that expects something to have happened would still fail with few calls when the bug is fixed. */
async function needsGenerator({ seed }: Report, attempts: Attempts): Promise<boolean> {
	const report = await attempts.run({ seed, only: [], calls: [] });
	return report === undefined || report.failures.length > 0;
}

/** Replays calls without faults, then with likely ones, and at last with all faults of the seed. */
async function reproduce(first: Report, calls: Calls, attempts: Attempts) {
	const whole = { seed: first.seed, calls };
	const likely = likelyFaults(first, attempts.failure).map((only) => ({ ...whole, only }));
	for (const replay of [...quietReplays(whole, OTHER_SEEDS), ...likely, whole]) {
		const report = await attempts.failing(replay);
		if (report !== undefined) return { replay, report };
	}
	return undefined;
}

/**
 * Removes ever smaller groups of calls, from the last to the first, because later calls depend on earlier ones.
 *
 * @param likely The ids of those that are probably needed. They are only removed one by one.
 */
async function removeCalls(
	all: Calls,
	likely: readonly number[],
	fails: (calls: Calls) => Promise<boolean>,
): Promise<Calls> {
	let left = all;
	const removeFrom = async (candidates: Calls, size: number): Promise<void> => {
		for (let end = candidates.length; end > 0; end -= size) {
			const fewer = without(left, candidates.slice(Math.max(0, end - size), end));
			if (fewer.length < left.length && (await fails(fewer))) left = fewer;
		}
	};
	const unlikely = () =>
		left.filter(({ id }) => all.length === likely.length || !likely.includes(id));
	for (let size = Math.floor(unlikely().length / 3); size > 1; size = Math.floor(size / 2))
		await removeFrom(unlikely(), size);
	await removeFrom(left, 1);
	return left;
}

/** Keeps a call as long as another one needs its response. */
function without(calls: Calls, removed: Calls): Calls {
	const kept = new Set<number | string>(
		calls.filter((call) => !removed.includes(call)).map(({ id }) => id),
	);
	for (const { id, links = [] } of calls.toReversed()) {
		if (kept.has(id)) for (const { call } of links) kept.add(call);
	}
	return calls.filter(({ id }) => kept.has(id));
}
