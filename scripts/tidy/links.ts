import { posix } from 'node:path';
import { type Finding, lineAt } from './finding.ts';
import type { Repository, SourceFile } from './repository.ts';

const FENCE = /^(?<mark>`{3,})[\s\S]*?^\k<mark>\s*$/gm;
const LINK = /\]\((?<target>[^()\s]+)\)/g;
const HEADING = /^#+ +(?<text>.+)$/gm;

/** Every link within the repository leads to a file, a directory or a heading. */
export function checkLinks({ pages, paths }: Repository): Finding[] {
	const known = new Set(paths);
	const anchors = new Map(pages.map((page) => [page.path, anchorsOf(page)]));
	const isThere = (path: string): boolean =>
		known.has(path) || paths.some((other) => other.startsWith(`${path.replace(/\/$/, '')}/`));
	return pages.flatMap((page) =>
		[...proseOf(page).matchAll(LINK)].flatMap(({ groups, index }) => {
			const { target = '' } = groups ?? {};
			if (/^[a-z]+:/.test(target)) return [];
			const [file = '', anchor] = target.split('#');
			const path = file === '' ? page.path : posix.join(posix.dirname(page.path), file);
			if (isThere(path) && (!anchor || anchors.get(path)?.has(anchor) !== false)) return [];
			const problem = `the link ${target} leads nowhere`;
			return [{ path: page.path, line: lineAt(page.text, index), problem, remedy: 'correct it' }];
		}),
	);
}

/** Blanks the fences, offset for offset: a comment of a shell is no heading. */
function proseOf({ text }: SourceFile): string {
	return text.replaceAll(FENCE, (fence) => fence.replaceAll(/[^\n]/g, ' '));
}

/** Makes anchors of the headings as GitHub does: the second of two equal ones ends in `-1`. */
function anchorsOf(page: SourceFile): ReadonlySet<string> {
	const taken = new Set<string>();
	for (const { groups } of proseOf(page).matchAll(HEADING)) {
		const anchor = (groups?.text ?? '')
			.toLowerCase()
			.replaceAll(/\[([^\]]*)\]\([^)]*\)/g, '$1')
			.replaceAll(/[^\p{L}\p{N}\s_-]/gu, '')
			.trim()
			.replaceAll(/\s/g, '-');
		let free = anchor;
		for (let count = 1; taken.has(free); count++) free = `${anchor}-${count}`;
		taken.add(free);
	}
	return taken;
}
