import { lstatSync, readFileSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { decodeSource, isFile } from './files.ts';
import { type IncludedFiles, includes } from './included-files.ts';
import { lineAt, placed } from './placed-error.ts';
import { consultedPaths, isInstalled, isTypeScript } from './sources.ts';

/** The options of the compiler that decide what runs. */
export interface CompilerOptions {
	/** An absolute path. */
	readonly baseUrl?: string;
	readonly paths?: Readonly<Record<string, readonly string[]>>;
	/** The directory of the file that has `paths`. They are relative to it unless there is a `baseUrl`. */
	readonly pathsDirectory?: string;
	readonly jsx?: string;
	readonly jsxFactory?: string;
	readonly jsxFragmentFactory?: string;
	readonly jsxImportSource?: string;
	readonly reactNamespace?: string;
	readonly target?: string;
	readonly useDefineForClassFields?: boolean;
	readonly verbatimModuleSyntax?: boolean;
}

interface Tsconfig extends IncludedFiles {
	readonly extends?: string | readonly string[];
	readonly compilerOptions?: CompilerOptions;
	readonly references?: readonly { readonly path: string }[];
}

/** A tsconfig.json with all that it inherits. */
interface Project {
	readonly options: CompilerOptions;
	readonly included: IncludedFiles;
}

const FILE_LISTS = ['files', 'include', 'exclude'] as const;

const JSX_OPTIONS = [
	'jsx',
	'jsxFactory',
	'jsxFragmentFactory',
	'jsxImportSource',
	'reactNamespace',
] as const;

/** The permission bits that let others than its owner create files in a directory. */
const WRITABLE_BY_OTHERS = 0o022;

const byDirectory = new Map<string, readonly Project[]>();

/**
 * Returns the options of the nearest tsconfig.json above a module, with those that it extends. If that refers to others
 * beside it, such as tsconfig.app.json, the first that may have the module counts. The search of an installed
 * package ends with it.
 *
 * @throws {SyntaxError} One of the files is not valid.
 */
export function compilerOptionsOf(url: string): CompilerOptions {
	if (isInstalled(url) && !isTypeScript(url)) return {};
	const file = fileURLToPath(url);
	const projects = projectsIn(dirname(file));
	const own = projects.length > 1 && projects.find((project) => mayHave(project, file));
	return (own || projects[0])?.options ?? {};
}

/** A project also has the modules that its files import. They must not get the aliases of a later one, which may lead to mocks. */
function mayHave({ options, included }: Project, file: string): boolean {
	if (included.files?.length === 0 && !included.include?.length) return false;
	const hasAliases = Boolean(options.paths ?? options.baseUrl);
	return hasAliases || (included.files ?? []).length > 0 || includes(included, file);
}

function projectsIn(directory: string): readonly Project[] {
	const known = byDirectory.get(directory);
	if (known !== undefined) return known;
	const [file, parent] = [join(directory, 'tsconfig.json'), dirname(directory)];
	let projects: readonly Project[] = [];
	if (isTrusted(file)) projects = projectsOf(file);
	else if (parent !== directory && basename(parent) !== 'node_modules')
		projects = projectsIn(parent);
	byDirectory.set(directory, projects);
	return projects;
}

/** `paths` choose the code that runs, so a file that another user has left in a shared directory does not count. */
function isTrusted(file: string): boolean {
	if (!isFile(file)) return false;
	const { uid, mode } = statSync(dirname(file));
	// Anybody can link to a file of root.
	const stats = lstatSync(file);
	return (mode & WRITABLE_BY_OTHERS) === 0 || [0, process.getuid?.(), uid].includes(stats.uid);
}

/** A tsconfig.json without options only stands for those that it refers to. */
function projectsOf(file: string): readonly Project[] {
	const directory = dirname(file);
	const own = inherited(file, directory, []);
	const referenced = (read(file).references ?? [])
		.map(({ path }) => resolve(directory, path))
		.filter((path) => dirname(path) === directory && isFile(path))
		.map((path) => inherited(path, directory, []));
	return Object.keys(own.options).length > 0 ? [own, ...referenced] : referenced;
}

function inherited(file: string, project: string, heirs: readonly string[]): Project {
	if (heirs.includes(file)) throw invalid(file, 'it extends itself', 1);
	const tsconfig = read(file, project);
	const { extends: names, compilerOptions } = tsconfig;
	const { baseUrl, paths } = compilerOptions ?? {};
	const bases = [names ?? []]
		.flat()
		.flatMap((name) => findBase(name, file) ?? [])
		.map((base) => inherited(base, project, [...heirs, file]));
	const absolute = (path: string): string => resolve(dirname(file), path);
	return {
		options: Object.assign(
			{},
			...bases.map(({ options }) => options),
			compilerOptions,
			typeof baseUrl === 'string' && { baseUrl: absolute(baseUrl) },
			paths && { pathsDirectory: dirname(file) },
		),
		included: Object.assign(
			{},
			...bases.map(({ included }) => included),
			...FILE_LISTS.map((name) => tsconfig[name] && { [name]: tsconfig[name].map(absolute) }),
		),
	};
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
	const json = decodeSource(readFileSync(file), pathToFileURL(file).href)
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
	const jsx = JSX_OPTIONS.find(
		(name) => typeof (tsconfig.compilerOptions?.[name] ?? '') !== 'string',
	);
	if (jsx !== undefined) return [jsx, 'a string'];
	const list = FILE_LISTS.find((name) => !areTexts(tsconfig[name] ?? []));
	if (list !== undefined) return [list, 'a list of paths'];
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
