import { fileURLToPath } from 'node:url';
import { readText } from './files.ts';
import { blank } from './mask.ts';
import type { Outline } from './outline.ts';
import { resolveFrom } from './resolve.ts';
import { consultedPaths, isInstalled, isSource, isTypeScript } from './sources.ts';
import { type Translation, translate } from './translate.ts';

const EMPTY_LIST = /(?<=^|;)[ \t]*(?:import|export)\s*(?:\{\s*\}\s*)?from\s*(['"]).*?\1/gm;

/**
 * Blanks the types in `export { Order } from './order'`. A transform of one file cannot distinguish them from values, so this
 * looks into the other modules, if they are TypeScript.
 */
export function withoutTypeExports(url: string, { code, outline }: Translation): string {
	const exports = new Exports();
	const ranges = outline.reexports
		.filter(({ original, from }) => exports.kindOf(original, from, url) === 'type')
		.flatMap(({ entries }) => entries);
	if (ranges.length === 0) return code;
	let rest = code;
	for (const [start, end] of ranges) {
		rest = rest.slice(0, start) + blank(rest.slice(start, end)) + rest.slice(end);
	}
	return rest.replaceAll(EMPTY_LIST, blank);
}

type Kind = 'value' | 'type' | 'unknown';

/** Follows names through modules, and finds and reads each module once. */
class Exports {
	readonly #outlines = new Map<string, Outline>();
	/** By importer and specifier. */
	readonly #urls = new Map<string, Map<string, string | undefined>>();

	/** @param visited The names and modules on the way here, because modules may export each other. */
	kindOf(name: string, specifier: string, importer: string, visited: readonly string[] = []): Kind {
		const url = this.#urlOf(specifier, importer);
		if (url === undefined || visited.includes(`${name} ${url}`)) return 'unknown';
		const { values, reexports, stars, types } = this.#outlineOf(url);
		if (values.includes(name)) return 'value';
		const follow = (original: string, from: string): Kind =>
			this.kindOf(original, from, url, [...visited, `${name} ${url}`]);
		const reexport = reexports.find((one) => one.name === name);
		if (reexport !== undefined) return follow(reexport.original, reexport.from);
		const kinds = stars.map((from) => follow(name, from));
		if (kinds.includes('value')) return 'value';
		// A package behind `export *` may have a value of that name.
		const isClosed = stars.every((from) => this.#urlOf(from, url) !== undefined);
		return kinds.includes('type') || (isClosed && types.includes(name)) ? 'type' : 'unknown';
	}

	#urlOf(specifier: string, importer: string): string | undefined {
		const urls = this.#urls.get(importer) ?? new Map<string, string | undefined>();
		this.#urls.set(importer, urls);
		if (!urls.has(specifier)) urls.set(specifier, typeScriptOf(specifier, importer));
		return urls.get(specifier);
	}

	#outlineOf(url: string): Outline {
		const outline = this.#outlines.get(url) ?? translate(url, readText(url)).outline;
		this.#outlines.set(url, outline);
		return outline;
	}
}

/** Returns the URL of an imported module, if it is TypeScript of the user. */
function typeScriptOf(specifier: string, importer: string): string | undefined {
	const url = resolveFrom(specifier, importer)?.replace(/[?#].*/, '') ?? '';
	if (!isTypeScript(url) || !isSource(url)) return undefined;
	// A module of which only types are used is never loaded, but one of them may become a value.
	if (!isInstalled(url)) consultedPaths.publish(fileURLToPath(url));
	return url;
}
