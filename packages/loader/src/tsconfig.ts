import { readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { isFile } from './files.ts';
import { lineAt, placed } from './placed-error.ts';
import { consultedPaths, isInstalled } from './sources.ts';

/** The options of the compiler that decide what runs. */
export interface CompilerOptions {
	/** An absolute path. */
	readonly baseUrl?: string;
	readonly paths?: Readonly<Record<string, readonly string[]>>;
	/** The directory of the file that has `paths`. They are relative to it unless there is a `baseUrl`. */
	readonly pathsDirectory?: string;
	readonly target?: string;
	readonly useDefineForClassFields?: boolean;
	readonly verbatimModuleSyntax?: boolean;
}

interface Tsconfig {
	readonly extends?: string | readonly string[];
	readonly compilerOptions?: CompilerOptions;
	readonly references?: readonly { readonly path: string }[];
}

const byDirectory = new Map<string, CompilerOptions>();

/**
 * Returns the options of the nearest tsconfig.json above a module, with those that it extends. Installed packages have none.
 *
 * @throws {SyntaxError} One of the files is not valid.
 */
export function compilerOptionsOf(url: string): CompilerOptions {
	return isInstalled(url) ? {} : optionsIn(dirname(fileURLToPath(url)));
}

function optionsIn(directory: string): CompilerOptions {
	const known = byDirectory.get(directory);
	if (known !== undefined) return known;
	const [file, parent] = [join(directory, 'tsconfig.json'), dirname(directory)];
	let options: CompilerOptions = {};
	if (isTrusted(file)) options = optionsOfProject(file);
	else if (parent !== directory) options = optionsIn(parent);
	byDirectory.set(directory, options);
	return options;
}

/** `paths` choose the code that runs, so a file that another user has left in a shared directory does not count. */
function isTrusted(file: string): boolean {
	const stats = statSync(file, { throwIfNoEntry: false });
	return (
		stats !== undefined && [process.getuid?.(), statSync(dirname(file)).uid].includes(stats.uid)
	);
}

/** A tsconfig.json without options may only refer to files beside it, such as tsconfig.app.json. The first one counts. */
function optionsOfProject(file: string): CompilerOptions {
	const directory = dirname(file);
	const own = inherited(file, directory, []);
	if (Object.keys(own).length > 0) return own;
	const referenced = (read(file).references ?? [])
		.map(({ path }) => resolve(directory, path))
		.find((path) => dirname(path) === directory && isFile(path));
	return referenced === undefined ? own : inherited(referenced, directory, []);
}

function inherited(file: string, project: string, heirs: readonly string[]): CompilerOptions {
	if (heirs.includes(file)) throw invalid(file, 'it extends itself', 1);
	const { extends: names, compilerOptions } = read(file, project);
	const { baseUrl, paths } = compilerOptions ?? {};
	const bases = [names ?? []].flat().flatMap((name) => findBase(name, file) ?? []);
	return Object.assign(
		{},
		...bases.map((base) => inherited(base, project, [...heirs, file])),
		compilerOptions,
		typeof baseUrl === 'string' && { baseUrl: resolve(dirname(file), baseUrl) },
		paths && { pathsDirectory: dirname(file) },
	);
}

/** A missing base is no error: production does not install development dependencies such as @tsconfig/node24. */
function findBase(name: string, heir: string): string | undefined {
	if (name.startsWith('.') || isAbsolute(name)) {
		const path = resolve(dirname(heir), name);
		return [path, `${path}.json`].find(isFile);
	}
	for (const specifier of [name, `${name}/tsconfig.json`]) {
		try {
			const path = createRequire(heir).resolve(specifier);
			if (path.endsWith('.json')) return path;
		} catch {
			// The other spelling may exist.
		}
	}
	return undefined;
}

const COMMENT = /("(?:\\.|[^"\\])*")|\/\/.*|\/\*[\s\S]*?\*\//g;
const TRAILING_COMMA = /("(?:\\.|[^"\\])*")|,(?=\s*[}\]])/g;

function read(file: string, project: string = dirname(file)): Tsconfig {
	consultedPaths.publish(file);
	const blank = (text: string, string?: string): string => string ?? text.replaceAll(/./g, ' ');
	const json = readFileSync(file, 'utf8')
		.replace(/^\uFEFF/, '')
		.replaceAll(COMMENT, blank)
		.replaceAll(TRAILING_COMMA, blank);
	const tsconfig = parsed(file, json, project);
	const [name, expected] = mistypedOption(tsconfig) ?? [];
	if (name === undefined) return tsconfig;
	throw invalid(file, `'${name}' must be ${expected}`, lineAt(json, json.indexOf(`"${name}"`)));
}

/** Returns the name of an option that decides what runs and has the wrong type, and the right one. */
function mistypedOption(tsconfig: Tsconfig): readonly [string, string] | undefined {
	const { baseUrl, paths } = tsconfig.compilerOptions ?? {};
	const references = tsconfig.references ?? [];
	const areTexts = (list: unknown): boolean =>
		Array.isArray(list) && list.every((one) => typeof one === 'string');
	if (!areTexts([tsconfig.extends ?? []].flat())) return ['extends', 'a path or a list of paths'];
	if (typeof (baseUrl ?? '') !== 'string') return ['baseUrl', 'a path'];
	if (!Object.values(paths ?? {}).every(areTexts))
		return ['paths', 'an object of lists, such as { "@/*": ["./src/*"] }'];
	if (!Array.isArray(references) || !areTexts(references.map((one) => one?.path)))
		return ['references', 'a list such as [{ "path": "./tsconfig.app.json" }]'];
	return undefined;
}

function parsed(file: string, json: string, project: string): Tsconfig {
	const expand = (_key: string, value: unknown): unknown =>
		typeof value === 'string' ? value.replace(/^\$\{configDir\}/, () => project) : value;
	try {
		return json.trim() === '' ? {} : (JSON.parse(json, expand) ?? {});
	} catch (error) {
		const { message } = error as SyntaxError;
		const [position = 0] = /(?<=at position )\d+/.exec(message) ?? [];
		throw invalid(file, message, lineAt(json, Number(position)));
	}
}

function invalid(file: string, reason: string, line: number): SyntaxError {
	const error = new SyntaxError(`The configuration of TypeScript is not valid: ${reason}`);
	return placed(error, pathToFileURL(file).href, line);
}
