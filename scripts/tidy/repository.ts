import { globSync, readFileSync } from 'node:fs';
import { join, sep } from 'node:path';

/** A text file. Its path is relative to the root, with forward slashes. */
export interface SourceFile {
	readonly path: string;
	readonly text: string;
}

export interface Manifest {
	readonly name?: string;
	readonly version?: string;
	readonly description?: string;
	readonly keywords?: readonly string[];
	readonly license?: string;
	readonly engines?: Readonly<Record<string, string>>;
	readonly sideEffects?: boolean | readonly string[];
	readonly bin?: Readonly<Record<string, string>>;
	readonly files?: readonly string[];
	readonly exports?: Readonly<Record<string, unknown>> | string;
	readonly dependencies?: Readonly<Record<string, string>>;
	readonly devDependencies?: Readonly<Record<string, string>>;
}

export interface Workspace {
	/** Relative to the root: `packages/flotilla`. */
	readonly directory: string;
	readonly manifest: Manifest;
}

/** An entry of package-lock.json. */
export interface LockedPackage {
	readonly dev?: boolean;
	/** For development, and an optional peer of another package. */
	readonly devOptional?: boolean;
	readonly link?: boolean;
	readonly license?: string;
	readonly resolved?: string;
	readonly hasInstallScript?: boolean;
}

/** The input of every rule; the rules themselves read nothing. */
export interface Repository {
	/** Every file of any kind. */
	readonly paths: readonly string[];
	/** TypeScript and JavaScript. */
	readonly sources: readonly SourceFile[];
	/** Markdown. */
	readonly pages: readonly SourceFile[];
	readonly root: Manifest;
	readonly workspaces: readonly Workspace[];
	/** By their path, such as `node_modules/zod` or `benchmarks/node_modules/rxjs`. */
	readonly locked: Readonly<Record<string, LockedPackage>>;
}

const SKIPPED = /(?:^|[\\/])(?:node_modules|dist|coverage|\.git|\.flotilla)$/;
/** `npm run site` writes them. */
const SITE_PAGES = 'site/src/content/';
const SOURCE = /\.(?:tsx?|mts|[cm]?js)$/;

/** Tests, and `testing-NAME.ts`, which the tests of one directory share. */
export const isTest = (path: string): boolean =>
	/\.test\.tsx?$|(?:^|\/)testing-[^/]+\.tsx?$/.test(path);

export function readRepository(directory: string): Repository {
	const paths = globSync('**', {
		cwd: directory,
		withFileTypes: true,
		exclude: ({ name }) => SKIPPED.test(name),
	})
		.filter((entry) => entry.isFile())
		.map((entry) => join(entry.parentPath, entry.name).slice(directory.length))
		.map((path) => path.replaceAll(sep, '/'))
		.filter((path) => !path.startsWith(SITE_PAGES));
	const read = (path: string): string => readFileSync(join(directory, path), 'utf8');
	const readAll = (kind: RegExp): SourceFile[] =>
		paths.filter((path) => kind.test(path)).map((path) => ({ path, text: read(path) }));
	const lockedIn = (prefix: string): [string, LockedPackage][] =>
		Object.entries<LockedPackage>(JSON.parse(read(`${prefix}package-lock.json`)).packages).map(
			([path, entry]) => [prefix + path, entry],
		);
	return {
		paths,
		sources: readAll(SOURCE),
		pages: readAll(/\.md$/),
		root: JSON.parse(read('package.json')),
		workspaces: readAll(/\/package\.json$/).map(({ path, text }) => ({
			directory: path.slice(0, -'/package.json'.length),
			manifest: JSON.parse(text),
		})),
		locked: Object.fromEntries(['', 'benchmarks/'].flatMap(lockedIn)),
	};
}
