/** The candidate closest to a misspelt name; `undefined` when there are no candidates. */
export function nearest(name: string, candidates: readonly string[]): string | undefined {
	let best: { readonly candidate: string; readonly distance: number } | undefined;
	for (const candidate of candidates) {
		const distance = editDistance(name.toLowerCase(), candidate.toLowerCase());
		if (best === undefined || distance < best.distance) best = { candidate, distance };
	}
	return best?.candidate;
}

/** The number of letters to insert, delete or replace to turn one text into the other. */
export function editDistance(from: string, to: string): number {
	let row = Array.from({ length: to.length + 1 }, (_, column) => column);
	for (let index = 0; index < from.length; index++) {
		const next = [index + 1];
		for (let column = 0; column < to.length; column++) {
			const replaced = (row[column] as number) + (from[index] === to[column] ? 0 : 1);
			const removed = (row[column + 1] as number) + 1;
			const inserted = (next[column] as number) + 1;
			next.push(Math.min(replaced, removed, inserted));
		}
		row = next;
	}
	return row[to.length] as number;
}
