import { linksOf, type Page } from '../markdown/links.ts';
import { slugOf } from './pages.ts';

/** A group in the format of Starlight. Its items are slugs. */
export interface Group {
	readonly label: string;
	readonly collapsed: boolean;
	readonly items: readonly string[];
}

/** Start and Build, which a new reader needs first. */
const OPEN_GROUPS = 2;

/**
 * Makes the navigation from docs/README.md, so that there is only one: a group for each of its sections, with the pages
 * that the section links to. The first group begins with the table of contents itself.
 */
export function sidebarOf(contents: Page): Group[] {
	const [, ...sections] = contents.text.split(/^## /m);
	return sections.map((text, index) => {
		const paths = linksOf({ ...contents, text }).map(({ path }) => path);
		return {
			label: text.slice(0, text.indexOf('\n')),
			collapsed: index >= OPEN_GROUPS,
			items: (index === 0 ? [contents.path, ...paths] : paths).map(slugOf),
		};
	});
}
