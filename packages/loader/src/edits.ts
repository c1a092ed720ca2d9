/** Replaces a range of some code. */
export interface Edit {
	readonly start: number;
	readonly end: number;
	readonly text: string;
}

/** Applies edits whose ranges do not overlap. */
export function edited(code: string, edits: readonly Edit[]): string {
	let [result, copied] = ['', 0];
	for (const { start, end, text } of edits.toSorted((left, right) => left.start - right.start)) {
		result += code.slice(copied, start) + text;
		copied = end;
	}
	return result + code.slice(copied);
}
