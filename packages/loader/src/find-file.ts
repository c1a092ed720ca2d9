import { isBuiltin } from 'node:module';
import { join, resolve, sep } from 'node:path';
import { isFile } from './files.ts';
import { type CompilerOptions, compilerOptionsOf } from './tsconfig.ts';

const EXTENSIONS = ['.ts', '.tsx', '.js'];

/** Returns the files that the path of an import may mean, in the order in which they count. */
export function spellingsOf(path: string): readonly string[] {
	const indexes = EXTENSIONS.map((extension) => join(path, `index${extension}`));
	if (/[\\/]$/.test(path)) return indexes;
	if (/\.[mc]?js$/.test(path)) return [path, path.replace(/js$/, 'ts')];
	return [path, ...EXTENSIONS.map((extension) => path + extension), ...indexes];
}

/** Returns the first existing file that one of the paths means. Declarations have nothing to run. */
export function findFile(paths: readonly string[]): string | undefined {
	return paths.flatMap(spellingsOf).find((path) => !path.endsWith('.d.ts') && isFile(path));
}

export function isPath(specifier: string): boolean {
	return /^(?:\.{1,2}(?:\/|$)|\/|file:)/.test(specifier);
}

/** Returns the paths that `paths` and `baseUrl` of the importer's tsconfig.json give to a specifier. */
export function aliasesOf(specifier: string, importer: string): readonly string[] {
	if (isPath(specifier) || isBuiltin(specifier)) return [];
	const options = compilerOptionsOf(importer);
	const { baseUrl } = options;
	const paths = mapped(specifier, options) ?? (baseUrl ? [join(baseUrl, specifier)] : []);
	// As in `"*": ["node_modules/*"]`. Only Node knows which file of a package to run.
	return paths.filter((path) => !path.split(sep).includes('node_modules'));
}

/** An exact pattern wins, and otherwise the one with the longest text before its `*`. */
function mapped(specifier: string, options: CompilerOptions): readonly string[] | undefined {
	const { baseUrl, pathsDirectory = '' } = options;
	const [best] = Object.entries(options.paths ?? {})
		.flatMap(([pattern, targets]) => {
			const [prefix = '', suffix] = pattern.split('*');
			if (suffix === undefined) {
				return pattern === specifier ? { targets, star: '', rank: specifier.length + 1 } : [];
			}
			const rest = specifier.slice(prefix.length);
			if (!specifier.startsWith(prefix) || !rest.endsWith(suffix)) return [];
			return { targets, star: rest.slice(0, rest.length - suffix.length), rank: prefix.length };
		})
		.sort((a, b) => b.rank - a.rank);
	return best?.targets.map((target) =>
		resolve(
			baseUrl ?? pathsDirectory,
			target.replace('*', () => best.star),
		),
	);
}
