import type { RandomSource } from '../../host/random.ts';

/**
 * Chooses the cheaper of two random candidates, so a stalled instance gets few calls,
 * and callers that decide alike do not all choose the same one.
 *
 * @param costOf `undefined` for a candidate that cannot be chosen.
 * @param last The last choice. It stays if both cost more than twice as much: chance may pick two slow ones.
 * @returns `undefined` when none can be chosen.
 * @see Mitzenmacher, "The Power of Two Choices in Randomized Load Balancing", 2001.
 * @see Mitzenmacher, Prabhakar and Shah, "Load Balancing with Memory", 2002.
 */
export function cheaperOfTwo<T>(
	candidates: readonly T[],
	costOf: (candidate: T) => number | undefined,
	random: RandomSource,
	last?: T,
): T | undefined {
	const count = candidates.length;
	if (count === 0) return undefined;
	const first = Math.floor(random.next() * count);
	const second =
		count === 1 ? first : (first + 1 + Math.floor(random.next() * (count - 1))) % count;
	let chosen: T | undefined;
	let lowest = Infinity;
	let found = 0;
	const consider = (index: number): void => {
		const candidate = candidates[index] as T;
		const cost = costOf(candidate);
		if (cost === undefined) return;
		found++;
		if (chosen !== undefined && cost >= lowest) return;
		chosen = candidate;
		lowest = cost;
	};
	consider(first);
	if (second !== first) consider(second);
	// The others take the place of those that cannot be chosen.
	for (let step = 1; step < count && found < 2; step++) {
		const index = (first + step) % count;
		if (index !== second) consider(index);
	}
	if (last === undefined || last === chosen) return chosen;
	return 2 * (costOf(last) ?? Infinity) < lowest ? last : chosen;
}
