// Tells Pagefind, the search of the site, which pages answer a question first, and by which words an error code is found.

/** The weight of a word on an ordinary page is 1, and it counts quadratically. */
const weights: readonly (readonly [RegExp, number])[] = [
	[/^docs\/(?:build|test|operate)\//, 1.5],
	[/^docs\/optional\//, 1.2],
	[/^docs\/(?:reference\/api|decisions)\/|^benchmarks\/|^CHANGELOG\.md$/, 0.2],
];

const ERROR_HEADING = /^## FLOTILLA_(\w+)$/gm;

/** Adds the markup for the search to the body of a page. @param path In the repository. */
export function forSearch(path: string, body: string): string {
	const text = body.replaceAll(
		ERROR_HEADING,
		(heading, name) => `${heading}\n\n${foundBy(partsOf(name))}`,
	);
	const weight = weights.find(([pattern]) => pattern.test(path))?.[1];
	return weight === undefined
		? text
		: `<div class="sl-markdown-content" data-pagefind-weight="${weight}">\n\n${text}\n\n</div>\n`;
}

/** A query matches the beginning of a word, so each ending of a name is one: `KEY_REUSED`, `REUSED`. */
function partsOf(name: string): readonly string[] {
	const words = name.split('_');
	return words.map((_, start) => words.slice(start).join('_'));
}

function foundBy(words: readonly string[]): string {
	return `<div data-pagefind-weight="7" data-pagefind-index-attrs="data-words" data-words="${words.join(' ')}"></div>`;
}
