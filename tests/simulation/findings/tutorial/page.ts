import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const root = new URL('../../../../', import.meta.url);
const page = 'docs/start/break-the-shop.md';
const scenario = 'examples/shop/app/src/shop.sim.ts';

/** A code block: its language, the file that it changes, and its text. */
const FENCE = /^```(\w+)(?: file=(\S+))?\n([\s\S]*?)\n```$/gm;

/** The result of following the tutorial. */
export interface Tutorial {
	readonly text: string;
	/** The commands that run simulations, in order. */
	readonly commands: readonly string[];
	/**
	 * The sources with the bug by `file:` URL, for `replacements`. No file of the repository changes.
	 */
	readonly planted: ReadonlyMap<string, string>;
	/** The `file:` URL of the scenario with the stricter check. */
	readonly sharper: string;
}

/**
 * Reads the tutorial.
 *
 * @param name Names a directory for its files, so that concurrent tests need different names.
 */
export function readTutorial(name: string): Tutorial {
	const text = readFileSync(fileURLToPath(new URL(page, root)), 'utf8');
	const commands: string[] = [];
	const sources = new Map<string, string>();
	for (const [, language, path = '', code = ''] of text.matchAll(FENCE)) {
		if (language === 'diff') sources.set(path, changed(path, code));
		if (language === 'sh') commands.push(...code.split('\n').filter(runsSimulations));
	}
	const sharper = sources.get(scenario) ?? '';
	sources.delete(scenario);
	const planted = [...sources].map(([path, source]) => [new URL(path, root).href, source] as const);
	return { text, commands, planted: new Map(planted), sharper: copied(name, sharper) };
}

function runsSimulations(command: string): boolean {
	return command.includes('flotilla sim');
}

/** Returns a source after a change that a page shows as a diff. */
function changed(path: string, diff: string): string {
	const lines = diff.split('\n');
	const linesOf = (sign: '-' | '+'): string =>
		lines
			.filter((line) => line.startsWith(sign) || line.startsWith(' '))
			.map((line) => line.slice(1))
			.join('\n');
	const parts = readFileSync(fileURLToPath(new URL(path, root)), 'utf8').split(linesOf('-'));
	if (parts.length !== 2) throw new Error(`${path} no longer has this once:\n${linesOf('-')}`);
	return parts.join(linesOf('+'));
}

/** Writes the scenario into a file inside the checkout, where imports find its packages. */
function copied(name: string, source: string): string {
	const directory = new URL(`.flotilla/tutorial/${name}/`, root);
	mkdirSync(directory, { recursive: true });
	const file = new URL('shop.sim.ts', directory);
	const beside = new URL('.', new URL(scenario, root)).href;
	writeFileSync(file, source.replaceAll("'./", `'${beside}`));
	return file.href;
}
