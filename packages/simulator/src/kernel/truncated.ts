/** Cuts off the end of a long text, and marks that. The result has at most `lengthMax` characters. */
export function truncated(text: string, lengthMax: number): string {
	return text.length <= lengthMax ? text : `${text.slice(0, lengthMax - 1)}…`;
}
