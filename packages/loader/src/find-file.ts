import { isBuiltin } from 'node:module';
import { join, relative, resolve, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { isFile } from './files.ts';
import { consultedPaths } from './sources.ts';
import { type CompilerOptions, compilerOptionsOf } from './tsconfig.ts';

/** A .jsx file cannot be loaded. Finding it lets the error say so. */
const EXTENSIONS = ['.ts', '.tsx', '.js', '.jsx'];

/** Returns the files that the path of an import may mean, in the order in which they count. */
export function spellingsOf(path: string): readonly string[] {
	const indexes = EXTENSIONS.map((extension) => join(path, `index${extension}`));
	if (/[\\/]$/.test(path)) return indexes;
	if (/\.jsx?$/.test(path)) return [path, ...['ts', 'tsx'].map((to) => path.replace(/jsx?$/, to))];
	if (/\.[mc]js$/.test(path)) return [path, path.replace(/js$/, 'ts')];
	return [path, ...EXTENSIONS.map((extension) => path + extension), ...indexes];
}

/** Returns the first existing file that one of the paths means. Declarations have nothing to run. */
export function findFile(paths: readonly string[]): string | undefined {
	return paths.flatMap(spellingsOf).find((path) => !path.endsWith('.d.ts') && isFile(path));
}

/**
 * Returns the TypeScript beside a JavaScript file of the user, and otherwise the file. The compiler checks the former,
 * and the latter may be left from an earlier run of it.
 */
export function sourceOf(path: string, importer?: string): string {
	if (!/\.[mc]?js$/.test(path) || path.split(sep).includes('node_modules')) return path;
	const sources = spellingsOf(path).slice(1);
	for (const source of sources) consultedPaths.publish(source);
	const source = sources.find(isFile);
	return source === undefined || source === importer ? path : source;
}

/** Returns the first existing declaration file that one of the paths means. */
export function findDeclarations(paths: readonly string[]): string | undefined {
	return paths
		.flatMap(spellingsOf)
		.filter((path) => /\.[mc]?ts$/.test(path))
		.map((path) => path.replace(/(?:\.d)?(\.[mc]?ts)$/, '.d$1'))
		.find(isFile);
}

export function isPath(specifier: string): boolean {
	return /^(?:\.{1,2}(?:\/|$)|\/|file:)/.test(specifier);
}

/** Returns the paths that `paths` and `baseUrl` of the importer's tsconfig.json give to a specifier. */
export function aliasesOf(specifier: string, importer: string): readonly string[] {
	if (isPath(specifier) || isBuiltin(specifier)) return [];
	const options = compilerOptionsOf(importer);
	const { baseUrl } = options;
	const paths = matchOf(specifier, options)?.paths ?? (baseUrl ? [join(baseUrl, specifier)] : []);
	// As in `"*": ["node_modules/*"]`. Only Node knows which file of a package to run.
	return paths.filter(
		(path) => !relative(fileURLToPath(importer), path).split(sep).includes('node_modules'),
	);
}

/** A key of `paths`, and the paths that it gives to a specifier. */
interface Match {
	readonly pattern: string;
	readonly paths: readonly string[];
}

/** An exact pattern wins, and otherwise the one with the longest text before its `*`. */
export function matchOf(specifier: string, options: CompilerOptions): Match | undefined {
	const { baseUrl, pathsDirectory = '' } = options;
	const [best] = Object.entries(options.paths ?? {})
		.flatMap(([pattern, targets]) => {
			const [prefix = '', suffix] = pattern.split('*');
			if (suffix === undefined) {
				return pattern === specifier
					? { pattern, targets, star: '', rank: specifier.length + 1 }
					: [];
			}
			const rest = specifier.slice(prefix.length);
			if (!specifier.startsWith(prefix) || !rest.endsWith(suffix)) return [];
			return {
				pattern,
				targets,
				star: rest.slice(0, rest.length - suffix.length),
				rank: prefix.length,
			};
		})
		.sort((a, b) => b.rank - a.rank);
	if (best === undefined) return undefined;
	const paths = best.targets.map((target) =>
		resolve(
			baseUrl ?? pathsDirectory,
			target.replace('*', () => best.star),
		),
	);
	return { pattern: best.pattern, paths };
}
