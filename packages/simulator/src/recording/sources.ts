import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runOutside } from '../kernel/kernel.ts';
import { resolvedImport } from '../modules/incarnation.ts';
import { type CallSite, isOfApp, lineAndCallerOf, linesOf, type SourceLine } from './call-site.ts';
import { linesWith } from './compiled-lines.ts';
import { withoutComments } from './without-comments.ts';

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

/** Those that V8 counts in a stack. */
const LINE_BREAK = /[\n\u2028\u2029]/;

/** How many lines of a chain of calls a location quotes. */
const CHAIN_LINES_MAX = 3;

/** Such as `(t) => new Orders(db(t))`. If a method returns its query without `await`, this is the innermost line that is known. */
const FACTORY = /(?:=>|^return) new \w+\((?:\w+(?:\(\w*\)!?)?(?:, )?)*\);?$/;

/** A line may only open a statement. Returns as much of the following lines as shows what it does. */
function continuationOf(line: string, following: readonly string[]): string {
	const [next = ''] = following;
	if (/[`(]$/.test(line)) return next;
	if (line.endsWith('=>')) return ` ${next}`;
	const end = following.findIndex((text) => !/^\.\w/.test(text));
	return following.slice(0, end < 0 ? undefined : end).join('');
}

/** Reads the source files of an app from the real disk, also during a run. Its searches ignore comments. */
export class Sources {
	readonly #replacements: ReadonlyMap<string, string> | undefined;
	readonly #appUrls: readonly string[];
	/** By the module and the pattern. */
	readonly #matches = new Map<string, RegExpExecArray | null>();
	/** The files without their comments, by URL. */
	readonly #code = new Map<string, string>();
	readonly #files = new Map<string, readonly string[]>();

	/** @param appUrls The modules of all versions of the app. */
	constructor(replacements: ReadonlyMap<string, string> | undefined, appUrls: readonly string[]) {
		this.#replacements = replacements;
		this.#appUrls = appUrls;
	}

	/** The innermost line of the app in the first site that has one. */
	locate(...sites: readonly (CallSite | undefined)[]): SourceLocation | undefined {
		const [line] = this.lineAndCallerOf(sites);
		return line && this.locationOf(line);
	}

	/** See `lineAndCallerOf`. It leaves out the lines that only make a repository. */
	lineAndCallerOf(sites: readonly (CallSite | undefined)[]): readonly SourceLine[] {
		return lineAndCallerOf(sites, (line) => !FACTORY.test(this.locationOf(line).code));
	}

	locationOf({ url, line }: SourceLine): SourceLocation {
		const place = `${relative(process.cwd(), fileURLToPath(url))}:${line}`;
		const [own = '', ...rest] = this.#linesOf(url)
			.slice(line - 1, line - 1 + CHAIN_LINES_MAX)
			.map((text) => text.trim());
		return { place, code: own + continuationOf(own, rest) };
	}

	/** The code from the beginning of a line on, without its indentation. */
	textFrom(first: SourceLine, lines: number): string {
		return this.linesFrom(first, lines).join('\n').trim();
	}

	linesFrom({ url, line }: SourceLine, count: number): readonly string[] {
		return this.#linesOf(url).slice(line - 1, line - 1 + count);
	}

	/** Returns the first match in a module, or in a file of the app that it imports. */
	find(pattern: RegExp, url: string): RegExpExecArray | undefined {
		const search = () => this.#search(pattern, [url]).next().value?.match ?? null;
		return this.#matches.getOrInsertComputed(`${url} ${pattern}`, search) ?? undefined;
	}

	/** Whether any file of the app matches. */
	has(pattern: RegExp): boolean {
		return this.#appUrls.some((url) => this.find(pattern, url) !== undefined);
	}

	/** Returns the matches of a global pattern in all files of the app, each with the line in which it begins. */
	matchesInApp(pattern: RegExp): readonly (SourceLine & { readonly match: RegExpExecArray })[] {
		return [...this.#modulesFrom(this.#appUrls)].flatMap((url) => {
			let [line, counted] = [1, 0];
			return [...this.#codeFor(pattern, url).matchAll(pattern)].map((match) => {
				line += match.input.slice(counted, match.index).split('\n').length - 1;
				counted = match.index;
				return { url, line, match };
			});
		});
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

	/** Searches the module of an app and the files that it imports for a function. Finds none whose text occurs twice. */
	findFunction(code: unknown, appUrl: string): SourceLine | undefined {
		if (typeof code !== 'function') return undefined;
		const text = String(code);
		const [found, other] = this.#modulesFrom([appUrl]).flatMap((url) =>
			linesWith(text, url, this.#textOf(url)).map((line) => ({ url, line })),
		);
		return other === undefined ? found : undefined;
	}

	/** Like `findFunction`, in the newest version of the app. */
	findHandler(code: unknown): SourceLine | undefined {
		return this.findFunction(code, this.#appUrls.at(-1) as string);
	}

	/** Yields the first match in each of the files and of all that they import, with the line in which it ends. */
	*#search(
		pattern: RegExp,
		roots: readonly string[],
	): Generator<{ readonly match: RegExpExecArray; readonly line: SourceLine }> {
		for (const url of this.#modulesFrom(roots)) {
			const match = pattern.exec(this.#codeFor(pattern, url));
			if (match === null) continue;
			const before = match.input.slice(0, match.index + match[0].length);
			yield { match, line: { url, line: before.split('\n').length } };
		}
	}

	/** The given files, and then all of the app that they import, also through others. */
	*#modulesFrom(roots: readonly string[]): Generator<string> {
		const urls = new Set(roots);
		for (const url of urls) {
			yield url;
			for (const imported of this.#importsOf(url)) urls.add(imported);
		}
	}

	#importsOf(url: string): readonly string[] {
		const imports = this.#textOf(url).matchAll(/(?:from|^import) ['"]([^'"]+)['"]/gm);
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

	/** The text of a file without its comments; empty if the pattern is not in it. That spares most files the tokenizer. */
	#codeFor(pattern: RegExp, url: string): string {
		const text = this.#textOf(url);
		return text.search(pattern) < 0
			? ''
			: this.#code.getOrInsertComputed(url, () => withoutComments(text));
	}

	#textOf(url: string): string {
		return this.#linesOf(url).join('\n');
	}

	#linesOf(url: string): readonly string[] {
		return this.#files.getOrInsertComputed(url, () => {
			try {
				const read = () => readFileSync(new URL(url), 'utf8');
				return (this.#replacements?.get(url) ?? runOutside(read)).split(LINE_BREAK);
			} catch {
				// A source map may name a file that does not exist here.
				return [];
			}
		});
	}
}
