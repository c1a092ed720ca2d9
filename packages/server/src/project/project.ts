import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join, resolve } from 'node:path';
import type { App } from 'flotilla';
import type { Config } from '../config/config.ts';
import { configNamed, type Flags } from '../config/flags.ts';
import { shownPath } from '../terminal/shown-path.ts';
import { UsageError } from '../usage-error.ts';
import { isOwn, requireOwn } from './ownership.ts';

/** The files and directories of an app. */
export interface Project {
	/**
	 * The directory below which the data is kept: that of the configuration file, or else of the
	 * package.
	 */
	readonly directory: string;
	/** The configuration file, if there is one. */
	readonly configFile: string | undefined;
	/** The module that the command names. It overrides the configuration. */
	readonly module: string | undefined;
	/** The module that is used if neither the command nor the configuration names one. */
	readonly usualModule: string | undefined;
}

const EXTENSIONS = ['.ts', '.tsx', '.mts', '.js', '.mjs'];
const CONFIG_FILES = EXTENSIONS.map((extension) => `flotilla.config${extension}`);
const MODULES = ['app', 'src/app'].flatMap((name) =>
	EXTENSIONS.map((extension) => `${name}${extension}`),
);

/**
 * Finds the app that a command names.
 *
 * @param path A module, a configuration file, or a directory. Default: the current directory, or that of
 *   the package around it.
 * @throws {UsageError} No app was found. The message names the places that were searched.
 */
export function findProject(path: string | undefined, directory: string = process.cwd()): Project {
	const whole = resolve(directory, path ?? '.');
	if (!existsSync(whole)) throw new UsageError(`There is no file or directory ${path}.`);
	if (!statSync(whole).isDirectory()) return projectOfFile(whole);
	const found = projectOfDirectory(whole);
	if (found !== undefined) return found;
	const above = path === undefined ? packageDirectoryOf(whole) : undefined;
	const foundAbove = above === undefined ? undefined : projectOfDirectory(above);
	if (foundAbove !== undefined) return foundAbove;
	throw new UsageError(
		`There is no flotilla.config.ts, app.ts or src/app.ts in ${shownPath(whole)}. ` +
			'Name the module that exports your app by default, such as src/orders.ts.',
	);
}

/**
 * Returns the path of the module with the app of a project, or the app if the configuration contains it.
 *
 * @param configured The key `app` of the configuration.
 * @throws {UsageError} Nothing names a module.
 */
export function appSourceOf(project: Project, configured: Config['app']): string | App {
	const named = project.module ?? configured;
	if (named !== undefined) return named;
	if (project.usualModule !== undefined) {
		requireOwn(project.usualModule, shownPath(project.usualModule));
		return project.usualModule;
	}
	const place = shownPath(project.configFile ?? project.directory);
	throw new UsageError(`${place} names no app: write app: './src/app.ts' into it.`);
}

/**
 * Finds the app of a command that may name a configuration file, too.
 *
 * @param flags May name another configuration file than the default one.
 */
export function projectOf(path: string | undefined, flags: Flags): Project {
	const config = configNamed(flags);
	if (path !== undefined || config === undefined) return findProject(path);
	const file = resolve(config);
	if (!existsSync(file)) throw new UsageError(`There is no configuration ${config}.`);
	return projectOfConfig(file);
}

/** Returns the project that contains a file or directory. It may have neither an app nor a configuration file. */
export function projectAround(path: string): Project {
	const directory = homeOf(resolve(path));
	const configFile = firstOf(directory, CONFIG_FILES);
	return { directory, configFile, module: undefined, usualModule: firstOf(directory, MODULES) };
}

function projectOfConfig(file: string): Project {
	const directory = dirname(file);
	return {
		directory,
		configFile: file,
		module: undefined,
		usualModule: firstOf(directory, MODULES),
	};
}

function projectOfFile(file: string): Project {
	if (CONFIG_FILES.includes(basename(file))) return projectOfConfig(file);
	const directory = homeOf(dirname(file));
	const configFile = firstOf(directory, CONFIG_FILES);
	return { directory, configFile, module: file, usualModule: undefined };
}

function projectOfDirectory(directory: string): Project | undefined {
	const configFile = firstOf(directory, CONFIG_FILES);
	const usualModule = firstOf(directory, MODULES);
	if (configFile === undefined && usualModule === undefined) return undefined;
	return { directory, configFile, module: undefined, usualModule };
}

/**
 * Returns the nearest directory with a configuration file or a package; else the directory of the module.
 */
function homeOf(directory: string): string {
	const isHome = (one: string): boolean =>
		firstOf(one, [...CONFIG_FILES, 'package.json']) !== undefined;
	return upwards(directory).find(isHome) ?? directory;
}

/** Returns the nearest directory with a `package.json`. */
export function packageDirectoryOf(directory: string): string | undefined {
	return upwards(directory).find((one) => existsSync(join(one, 'package.json')));
}

/** The directory and all above it that no other user may write to, the nearest first. */
export function upwards(directory: string): readonly string[] {
	const parent = dirname(directory);
	const above = parent === directory ? [] : upwards(parent);
	return [directory, ...above.filter(isOwn)];
}

function firstOf(directory: string, names: readonly string[]): string | undefined {
	const name = names.find((one) => existsSync(join(directory, one)));
	return name === undefined ? undefined : join(directory, name);
}
