/**
 * Delta debugging (Zeller and Hildebrandt, IEEE TSE 2002, `ddmin`): finds a small subset of `items`
 * for which `fails` still holds, and from which no part of the last granularity can be removed.
 *
 * @param fails Must hold for `items`.
 * @param attemptsMax The maximum number of calls of `fails`. Returns the best result so far after
 * that.
 */
export async function shrink<T>(
	items: readonly T[],
	fails: (subset: readonly T[]) => Promise<boolean>,
	attemptsMax: number,
): Promise<readonly T[]> {
	let left = items;
	let attempts = 0;
	// Different cuts may give the same subset. Remember those that did not fail.
	const passed = new Set<string>();
	const holds = async (subset: readonly T[]): Promise<boolean> => {
		const key = subset.map((item) => items.indexOf(item)).join();
		if (passed.has(key) || attempts++ >= attemptsMax) return false;
		const failed = await fails(subset);
		if (!failed) passed.add(key);
		return failed;
	};
	if (left.length > 0 && (await holds([]))) return [];
	let parts = 2;
	while (left.length > 1 && attempts < attemptsMax) {
		const smaller = await reduce(left, parts, holds);
		if (smaller !== undefined) {
			left = smaller.items;
			parts = Math.max(2, Math.min(smaller.parts, left.length));
		} else if (parts >= left.length) break;
		else parts = Math.min(left.length, parts * 2);
	}
	return left;
}

/** Runs each part alone, and everything without each part. Returns the first that fails. */
async function reduce<T>(
	items: readonly T[],
	parts: number,
	fails: (subset: readonly T[]) => Promise<boolean>,
): Promise<{ readonly items: readonly T[]; readonly parts: number } | undefined> {
	const size = Math.ceil(items.length / parts);
	for (let first = 0; first < items.length; first += size) {
		const part = items.slice(first, first + size);
		if (await fails(part)) return { items: part, parts: 2 };
	}
	if (parts === 2) return undefined;
	for (let first = 0; first < items.length; first += size) {
		const rest = [...items.slice(0, first), ...items.slice(first + size)];
		if (await fails(rest)) return { items: rest, parts: parts - 1 };
	}
	return undefined;
}
