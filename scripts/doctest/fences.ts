/** A code block of a Markdown page. */
export interface Fence {
	readonly page: string;
	/** The line of the opening fence, counted from 1; its code begins one line below. */
	readonly line: number;
	readonly language: string;
	/** The words after the language: `run`, `continues`, `file=orders.ts`. */
	readonly words: readonly string[];
	readonly code: string;
}

const FENCE =
	/^(?<indent> *)(?<mark>`{3,}|~{3,})(?<language>[^\s`]*)(?<words>[^`\n]*)\n(?<code>[\s\S]*?)^ *\k<mark>\s*$/gm;

export function fencesOf(page: string, markdown: string): Fence[] {
	return [...markdown.matchAll(FENCE)].map(({ index, groups = {} }) => {
		const { indent = '', language = '', words = '', code = '' } = groups;
		return {
			page,
			line: markdown.slice(0, index).split('\n').length,
			language,
			words: words.split(' ').filter(Boolean),
			// A fence in a list is indented with it.
			code: code.replaceAll(new RegExp(`^ {0,${indent.length}}`, 'gm'), '').replace(/\n$/, ''),
		};
	});
}

export interface Example {
	/** Relative to the directory of all examples: `docs-build-jobs/L12.ts`. */
	readonly path: string;
	/** Its lines have the numbers that they have in the page, so that errors name the right one. */
	readonly text: string;
	readonly fences: readonly Fence[];
}

/** Makes an example of each `ts` fence; one that `continues` is added to the previous example. */
export function examplesOf(fences: readonly Fence[]): Example[] {
	const examples: { path: string; lines: string[]; fences: Fence[] }[] = [];
	for (const fence of fences.filter(({ language }) => language === 'ts')) {
		const last = examples.at(-1);
		if (fence.words.includes('continues') && last?.fences[0]?.page === fence.page) {
			last.fences.push(fence);
			place(fence, last.lines);
			continue;
		}
		const lines: string[] = [];
		place(fence, lines);
		examples.push({ path: pathOf(fence), lines, fences: [fence] });
	}
	// An export makes it a module: `await` is allowed, and names stay apart from other pages.
	return examples.map(({ path, lines, fences: parts }) => ({
		path,
		text: `${lines.join('\n')}\nexport {};\n`,
		fences: parts,
	}));
}

function place({ line, code }: Fence, lines: string[]): void {
	while (lines.length < line) lines.push('');
	lines.push(...code.split('\n'));
}

function pathOf({ page, line, words }: Fence): string {
	const named = words.find((word) => word.startsWith('file='))?.slice('file='.length);
	return `${page.replace(/\.md$/, '').replaceAll('/', '-')}/${named ?? `L${line}.ts`}`;
}
