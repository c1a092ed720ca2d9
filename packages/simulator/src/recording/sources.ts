import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { getOrAdd } from '../kernel/collections.ts';
import { resolvedImport } from '../modules/incarnation.ts';
import { type CallSite, isOfApp, linesOf, type SourceLine } from './call-site.ts';

/** A line of the app, for a reader. */
export interface SourceLocation {
	/** The path from the working directory, and the line: `src/orders.ts:42`. */
	readonly place: string;
	/** The line, without its indentation. */
	readonly code: string;
}

/** Such as `key` of `orders@1/placed`. */
export interface ContractOption {
	readonly address: string;
	readonly name: string;
}

/** How many lines of a chain of calls a location quotes. */
const CHAIN_LINES_MAX = 3;

/** This much of a function identifies it. */
const FUNCTION_PREFIX_LENGTH = 500;

/** A line may only open a statement. Returns as much of the following lines as shows what it does. */
function continuationOf(line: string, following: readonly string[]): string {
	const [next = ''] = following;
	if (/[`(]$/.test(line)) return next;
	if (line.endsWith('=>')) return ` ${next}`;
	const end = following.findIndex((text) => !/^\.\w/.test(text));
	return following.slice(0, end < 0 ? undefined : end).join('');
}

/** Reads the source files of an app. It uses the real disk, so call it after a run. */
export class Sources {
	readonly #replacements: ReadonlyMap<string, string> | undefined;
	readonly #files = new Map<string, readonly string[]>();

	constructor(replacements: ReadonlyMap<string, string> | undefined) {
		this.#replacements = replacements;
	}

	/** The innermost line of the app in the first site that has one. */
	locate(...sites: readonly (CallSite | undefined)[]): SourceLocation | undefined {
		const [line] = sites.flatMap(linesOf);
		return line && this.locationOf(line);
	}

	locationOf({ url, line }: SourceLine): SourceLocation {
		const place = `${relative(process.cwd(), fileURLToPath(url))}:${line}`;
		const [own = '', ...rest] = this.#linesOf(url)
			.slice(line - 1, line - 1 + CHAIN_LINES_MAX)
			.map((text) => text.trim());
		return { place, code: own + continuationOf(own, rest) };
	}

	/** Searches the files that the given code imports, also through others, for an option of an operation or an event. */
	findOption(
		{ address, name }: ContractOption,
		sites: readonly (CallSite | undefined)[],
	): SourceLine | undefined {
		const [service, , member] = address.split(/[@/]/);
		const marks = [`contract\\(\\s*['"]${service}['"]`, `\\b${member}:`, `\\b${name}:`];
		const urls = sites.flatMap(linesOf).map(({ url }) => url);
		const [first] = this.#search(new RegExp(`^[^]*?${marks.join('[^]*?')}`), urls);
		return first?.line;
	}

	/** Searches the module of an app and the files that it imports for the call of `service` with the contract of that name. */
	findService(name: string, appUrl: string): SourceLine | undefined {
		const contract = `contract\\(\\s*['"]${name}['"]`;
		const declaration = new RegExp(`\\bconst (\\w+)(?::[^=;]+)?\\s*=\\s*${contract}`);
		const [declared] = this.#search(declaration, [appUrl]);
		const argument = declared === undefined ? contract : `${declared.match[1]}\\b`;
		const call = new RegExp(`\\bservice(?=\\(\\s*${argument})`);
		const calls = [...this.#search(call, [appUrl])].map(({ line }) => line);
		// The contracts of several services may have the same variable name, such as `Api`.
		const home = declared?.line.url ?? '';
		const candidates = [
			calls,
			calls.filter(({ url }) => url === home),
			calls.filter(({ url }) => this.#importsOf(url).includes(home)),
		];
		return candidates.find(({ length }) => length === 1)?.[0];
	}

	/** Searches the module of an app and the files that it imports for the text of a function. Finds none that was transformed. */
	findFunction(code: unknown, appUrl: string): SourceLine | undefined {
		if (typeof code !== 'function') return undefined;
		// Stripping has replaced each character of a type by a space. The match ends where the function begins.
		const parts = String(code).slice(0, FUNCTION_PREFIX_LENGTH).split(/(\s+)/);
		const text = parts.map((part, index) =>
			index % 2 === 0 ? RegExp.escape(part) : `[^]{${part.length}}`,
		);
		const pattern = text.join('');
		const [found, other] = this.#search(new RegExp(`(?=${pattern})`), [appUrl]);
		const rest = found?.match.input.slice(found.match.index + 1) ?? '';
		return other === undefined && !new RegExp(pattern).test(rest) ? found?.line : undefined;
	}

	/** Yields the first match in each of the files and of all that they import, with the line in which it ends. */
	*#search(
		pattern: RegExp,
		roots: readonly string[],
	): Generator<{ readonly match: RegExpExecArray; readonly line: SourceLine }> {
		const urls = new Set(roots);
		for (const url of urls) {
			const match = pattern.exec(this.#linesOf(url).join('\n'));
			if (match !== null) {
				const before = match.input.slice(0, match.index + match[0].length);
				yield { match, line: { url, line: before.split('\n').length } };
			}
			for (const imported of this.#importsOf(url)) urls.add(imported);
		}
	}

	#importsOf(url: string): readonly string[] {
		const imports = this.#linesOf(url)
			.join('\n')
			.matchAll(/from ['"]([^'"]+)['"]/g);
		return [...imports]
			.flatMap(([, specifier = '']) => resolvedImport(specifier, url) ?? [])
			.filter(isOfApp);
	}

	/** Returns a line, and the lines of the comments directly above it. */
	withCommentsAbove({
		url,
		line,
	}: SourceLine): readonly (SourceLine & { readonly text: string })[] {
		const lines = this.#linesOf(url);
		let first = line - 1;
		while (/^\s*(?:\/\/|\/?\*)/.test(lines[first - 1] ?? '')) first--;
		return lines.slice(first, line).map((text, index) => ({ url, line: first + index + 1, text }));
	}

	#linesOf(url: string): readonly string[] {
		return getOrAdd(this.#files, url, () => {
			try {
				return (this.#replacements?.get(url) ?? readFileSync(new URL(url), 'utf8')).split('\n');
			} catch {
				// A source map may name a file that does not exist here.
				return [];
			}
		});
	}
}
