import { linksOf, proseOf } from '../markdown/links.ts';
import { type Finding, lineAt } from './finding.ts';
import type { Repository, SourceFile } from './repository.ts';

const HEADING = /^#+ +(?<text>.+)$/gm;

/** Every link within the repository leads to a file, a directory or a heading. */
export function checkLinks({ pages, paths }: Repository): Finding[] {
	const known = new Set(paths);
	const anchors = new Map(pages.map((page) => [page.path, anchorsOf(page)]));
	const isThere = (path: string): boolean =>
		known.has(path) || paths.some((other) => other.startsWith(`${path.replace(/\/$/, '')}/`));
	return pages.flatMap((page) =>
		linksOf(page).flatMap(({ target, offset, path, anchor }) => {
			if (isThere(path) && (!anchor || anchors.get(path)?.has(anchor) !== false)) return [];
			const problem = `the link ${target} leads nowhere`;
			return [{ path: page.path, line: lineAt(page.text, offset), problem, remedy: 'correct it' }];
		}),
	);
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
