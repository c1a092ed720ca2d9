// Tells Pagefind, the search of the site, which pages answer a question first, and by which words an error code is found.

/** The weight of a word on an ordinary page is 1, and it counts quadratically. */
const weights: readonly (readonly [RegExp, number])[] = [
	[/^docs\/(?:build|test|operate)\//, 1.5],
	[/^docs\/optional\//, 1.2],
	[/^docs\/(?:reference\/api|decisions)\/|^benchmarks\/|^CHANGELOG\.md$/, 0.2],
];

/** A weight around a page replaces that of its headings, so those of a guide get their own. */
const HEADING_WEIGHT = 8;

/** Matches fences too, so that a line of code is not taken for a heading. */
const FENCE_OR_HEADING = /^```[\s\S]*?^```|^## (.+)$/gm;

const ERROR_HEADING = /^## FLOTILLA_(\w+)$/gm;

/** Adds the markup for the search to the body of a page. @param path In the repository. */
export function forSearch(path: string, body: string): string {
	const text = body.replaceAll(
		ERROR_HEADING,
		(heading, name) => `${heading}\n\n${foundBy(partsOf(name))}`,
	);
	const weight = weights.find(([pattern]) => pattern.test(path))?.[1];
	if (weight === undefined) return text;
	const marked = weight > 1 ? withHeavyHeadings(text) : text;
	return `<div class="sl-markdown-content" data-pagefind-weight="${weight}">\n\n${marked}\n\n</div>\n`;
}

function withHeavyHeadings(text: string): string {
	return text.replaceAll(FENCE_OR_HEADING, (match, title) =>
		title === undefined
			? match
			: `## <span data-pagefind-weight="${HEADING_WEIGHT}">${title}</span>`,
	);
}

/** A query matches the beginning of a word, so each ending of a name is one: `KEY_REUSED`, `REUSED`. */
function partsOf(name: string): readonly string[] {
	const words = name.split('_');
	return words.map((_, start) => words.slice(start).join('_'));
}

function foundBy(words: readonly string[]): string {
	return `<div data-pagefind-weight="7" data-pagefind-index-attrs="data-words" data-words="${words.join(' ')}"></div>`;
}
