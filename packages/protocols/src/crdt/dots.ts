/** Names one write: its writer, and its number among the writes of that writer, from 1. */
export type Dot = readonly [writer: string, number: number];

/** A set of dots as ranges, sorted, which neither touch nor overlap. Without gaps it is a version vector. */
export type Dots = readonly (readonly [writer: string, first: number, last: number])[];

export function compareDots(
	a: readonly [...Dot, ...unknown[]],
	b: readonly [...Dot, ...unknown[]],
): number {
	if (a[0] === b[0]) return a[1] - b[1];
	return a[0] < b[0] ? -1 : 1;
}

export function includes(dots: Dots, [writer, number]: Dot): boolean {
	return dots.some((range) => range[0] === writer && range[1] <= number && number <= range[2]);
}

/** Sorts and joins any ranges, so that equal sets look the same. */
export function joined(ranges: Dots): Dots {
	const result: [string, number, number][] = [];
	for (const [writer, first, last] of ranges.toSorted(compareDots)) {
		const before = result.at(-1);
		if (before?.[0] === writer && first <= before[2] + 1) before[2] = Math.max(before[2], last);
		else result.push([writer, first, last]);
	}
	return result;
}

export function nextDot(dots: Dots, writer: string): Dot {
	return [writer, (dots.findLast((range) => range[0] === writer)?.[2] ?? 0) + 1];
}
