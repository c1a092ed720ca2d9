/** A problem in the repository and its remedy. */
export interface Finding {
	readonly path: string;
	/** Counted from 1. */
	readonly line: number;
	readonly problem: string;
	readonly remedy: string;
}

export function show({ path, line, problem, remedy }: Finding): string {
	return `${path}:${line}  ${problem}  -> ${remedy}`;
}

/** Returns the line, counted from 1, of the character at `offset`. */
export function lineAt(text: string, offset: number): number {
	return text.slice(0, offset).split('\n').length;
}
