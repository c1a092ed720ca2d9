import { linksOf, type Page } from '../markdown/links.ts';
import { slugOf } from './pages.ts';

/** A group in the format of Starlight. Its items are slugs. */
export interface Group {
	readonly label: string;
	readonly collapsed: boolean;
	readonly items: readonly string[];
}

const TOPIC = /^\| \*\*(?<label>.+?)\*\* \|.*$/gm;

/**
 * Makes the navigation from docs/README.md, so that there is only one: a group for the links before its table of topics,
 * one for each topic, and one for the links after it. A page stays in the first group that has it.
 */
export function sidebarOf(overview: Page): Group[] {
	const { text } = overview;
	const topics = [...text.matchAll(TOPIC)];
	const last = topics.at(-1);
	const parts = [
		{ label: 'Start', text: `[](README.md)${text.slice(0, topics[0]?.index)}` },
		...topics.map(({ 0: row, groups }) => ({ label: groups?.label ?? '', text: row })),
		{ label: 'The project', text: text.slice(last && last.index + last[0].length) },
	];
	const listed = new Set<string>();
	return parts.map((part, index) => {
		const slugs = linksOf({ ...overview, text: part.text }).map(({ path }) => slugOf(path));
		const items = [...new Set(slugs).difference(listed)];
		for (const slug of items) listed.add(slug);
		return { label: part.label, collapsed: index > 0, items };
	});
}
