import { readFileSync } from 'node:fs';

/** A code block of a page: its language, its words and its code. */
export interface Fence {
	readonly language: string;
	/** `run`, `file=app.ts`. */
	readonly words: readonly string[];
	readonly code: string;
}

const FENCE = /^```(?<language>\w+)(?<words>[^\n]*)\n(?<code>[\s\S]*?)\n```$/gm;

/** Returns the code blocks of a page, in order. */
export function fencesOf(page: URL): readonly Fence[] {
	return [...readFileSync(page, 'utf8').matchAll(FENCE)].map(({ groups }) => ({
		language: groups?.language ?? '',
		words: (groups?.words ?? '').split(' ').filter(Boolean),
		code: `${groups?.code ?? ''}\n`,
	}));
}

/** Returns the file name of a block: `file=app.ts`. */
export function fileOf({ words }: Fence): string | undefined {
	return words.find((word) => word.startsWith('file='))?.slice('file='.length);
}
