/**
 * Delta debugging (Zeller and Hildebrandt, IEEE TSE 2002, `ddmin`): finds a small subset of `items`
 * for which `fails` still holds, and from which no part of the last granularity can be removed.
 *
 * @param fails Must hold for `items`. Different cuts may give it the same subset.
 */
export async function shrink<T>(
	items: readonly T[],
	fails: (subset: readonly T[]) => Promise<boolean>,
): Promise<readonly T[]> {
	let left = items;
	if (left.length > 0 && (await fails([]))) return [];
	let parts = 2;
	while (left.length > 1) {
		const smaller = await reduce(left, parts, fails);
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
