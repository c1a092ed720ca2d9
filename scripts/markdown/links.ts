import { posix } from 'node:path';

const FENCE = /^(?<mark>`{3,})[\s\S]*?^\k<mark>\s*$/gm;
const LINK = /\]\((?<target>[^()\s]+)\)/g;

/** A Markdown file. Its path is relative to the root of the repository, with forward slashes. */
export interface Page {
	readonly path: string;
	readonly text: string;
}

/** A link to a file or directory of the repository. */
export interface Link {
	/** As it is written: `../README.md#try-it`. */
	readonly target: string;
	/** Where `target` begins in the text. */
	readonly offset: number;
	/** Relative to the root. */
	readonly path: string;
	/** Without `#`; empty if there is none. */
	readonly anchor: string;
}

/** Returns the links and pictures of a page, except those with a scheme and those in code fences. */
export function linksOf(page: Page): Link[] {
	return [...proseOf(page).matchAll(LINK)].flatMap(({ groups, index }) => {
		const { target = '' } = groups ?? {};
		if (/^[a-z]+:/.test(target)) return [];
		const [file = '', anchor = ''] = target.split('#');
		const path = file === '' ? page.path : posix.join(posix.dirname(page.path), file);
		return [{ target, offset: index + ']('.length, path, anchor }];
	});
}

/** Returns the text of a page with a new target for each of `linksOf`. */
export function withTargets(page: Page, targetOf: (link: Link) => string): string {
	return linksOf(page).reduceRight(
		(text, link) =>
			text.slice(0, link.offset) + targetOf(link) + text.slice(link.offset + link.target.length),
		page.text,
	);
}

/** Blanks the fences, offset for offset: a comment of a shell is no heading. */
export function proseOf({ text }: Page): string {
	return text.replaceAll(FENCE, (fence) => fence.replaceAll(/[^\n]/g, ' '));
}
