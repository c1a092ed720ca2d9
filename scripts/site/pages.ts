import { type Link, type Page, withTargets } from '../markdown/links.ts';
import { fileUrlOf } from '../release/repository-url.ts';
import { forSearch } from './search.ts';

/** The Markdown files that the site shows, as globs. */
export const SOURCES: readonly string[] = [
	'*.md',
	'docs/**/*.md',
	'examples/*/README.md',
	'benchmarks/results/*.md',
];

export const PICTURES = 'docs/pictures';

/** A link without a destination. */
const NOWHERE = 'nowhere:';

export interface Site {
	/** The path at which it is served, without a final slash: `''` or `/flotilla`. */
	readonly base: string;
	/** The paths of all its pages in the repository. */
	readonly paths: ReadonlySet<string>;
	/** The web address of the repository. Without one, links to source files become plain text. */
	readonly repository: string | undefined;
}

/** Returns the path of a page on the site, without slashes around it. The README of the repository has `''`. */
export function slugOf(path: string): string {
	if (path === 'docs/README.md') return 'overview';
	const slug = path.replace(/^docs\//, '').replace(/(?:(?:^|\/)README)?\.md$/, '');
	return /^[A-Z]+$/.test(slug) ? `project/${slug.toLowerCase()}` : slug;
}

/**
 * Converts a page for Starlight: its first heading becomes its title, and its links lead to the site or the repository.
 *
 * @throws {Error} It does not begin with a heading.
 */
export function forStarlight(page: Page, site: Site): string {
	const text = withTargets(page, (link) => destinationOf(link, site))
		.replaceAll(new RegExp(`\\[([^[\\]]*)\\]\\(${NOWHERE}\\)`, 'g'), '$1')
		// The other words of a fence are for the tests of the documents.
		.replaceAll(/^(```\w+) (.+)$/gm, (_, fence, words) => {
			const file = /\b(?:file|from|append)=(\S+)/.exec(words)?.[1];
			return file === undefined ? fence : `${fence} title="${file}"`;
		});
	const [heading, title] = /^# (.+)\n/.exec(text) ?? [];
	if (heading === undefined || title === undefined) throw new Error(`${page.path} has no title.`);
	const fields = {
		title: title.replaceAll('`', ''),
		editUrl: site.repository ? `${site.repository}/edit/main/${page.path}` : false,
	};
	return `---\n${JSON.stringify(fields)}\n---\n${forSearch(page.path, text.slice(heading.length))}`;
}

function destinationOf(link: Link, { base, paths, repository }: Site): string {
	if (link.target.startsWith('#')) return link.target;
	if (link.path.startsWith(`${PICTURES}/`)) return `${base}/${link.path.slice('docs/'.length)}`;
	if (!paths.has(link.path)) return repository ? fileUrlOf(repository, 'main', link) : NOWHERE;
	const slug = slugOf(link.path);
	return `${base}/${slug && `${slug}/`}${link.anchor && `#${link.anchor}`}`;
}
