import { copyFileSync, mkdirSync, writeFileSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { shownPath, UsageError } from '@flotilla/server/cli';
import { type PackageManager, packageManager, runManager } from './machine.ts';
import { FOR_ORMS, manifestText, PLATFORM, POSTGRES, pnpmSettingsText } from './manifest.ts';
import type { OrmName } from './orms.ts';
import { type PlatformPackages, platformPackages } from './platform-packages.ts';
import { findProjectDirectory, type ProjectDirectory } from './project-directory.ts';
import { type DatabaseKind, projectFiles } from './template.ts';

export interface ProjectOptions {
	readonly install: boolean;
	/** Default: SQLite, or PGlite with `orm`. */
	readonly database?: DatabaseKind | undefined;
	readonly orm?: OrmName | undefined;
}

/** The project that `flotilla new` created, as `--json` prints it. */
export interface NewProject extends ProjectDirectory {
	/** Paths of the files written, relative to `directory`. */
	readonly files: readonly string[];
	/** The source of the platform's packages: tarballs in `vendor`, or npm. */
	readonly packages: 'vendor' | 'registry';
	readonly packageManager: PackageManager;
	/** Whether its packages have been installed. */
	readonly isInstalled: boolean;
}

/**
 * Creates a project. Checks everything before it writes anything.
 *
 * @throws {UsageError} The name or the directory cannot be used, or the installation failed. In the last
 *   case the project is complete except for its packages.
 */
export async function createProject(path: string, options: ProjectOptions): Promise<NewProject> {
	const project = findProjectDirectory(path);
	const packages = platformPackages(platformNames(options));
	const manager = packageManager();
	const files = writeProject(project, packages, path, { ...options, manager });
	if (options.install) await install(manager, project.directory);
	if (options.install && options.orm === 'prisma') await generate(manager, project.directory);
	return {
		...project,
		files,
		packages: packages.tarballs.length > 0 ? 'vendor' : 'registry',
		packageManager: manager,
		isInstalled: options.install,
	};
}

function platformNames({ database, orm }: ProjectOptions): readonly string[] {
	if (orm === undefined) return database === 'postgres' ? [...PLATFORM, POSTGRES] : PLATFORM;
	if (database !== 'sqlite') return [...PLATFORM, POSTGRES, ...FOR_ORMS];
	throw new UsageError(
		`The project of --orm ${orm} is written for PostgreSQL, and needs no server for development. Nothing was written. Leave out --database sqlite.`,
	);
}

async function generate(manager: PackageManager, directory: string): Promise<void> {
	// Prisma would look for a newer version, and download a binary that only its migrations need.
	const offline = { CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: process.execPath };
	if (await runManager(manager, ['run', '--silent', 'generate'], directory, offline)) return;
	throw new UsageError(
		`Prisma's client could not be generated in ${shownPath(directory)}; the output is above. ` +
			`The project is installed: run ${manager} run generate there.`,
	);
}

async function install(manager: PackageManager, directory: string): Promise<void> {
	console.error(`Installing dependencies (${manager} install) ...`);
	const quiet = manager === 'npm' ? ['--no-audit', '--no-fund'] : [];
	if (await runManager(manager, ['install', ...quiet, '--loglevel=error'], directory)) return;
	throw new UsageError(
		`${manager} install failed in ${shownPath(directory)}; its output is above. ` +
			`All files of the project were written: run ${manager} install there again.`,
	);
}

/** @returns The paths of the files written, relative to the project. */
function writeProject(
	{ directory, name }: ProjectDirectory,
	{ wanted: platform, tarballs }: PlatformPackages,
	path: string,
	{ database, orm, manager }: ProjectOptions & { readonly manager: PackageManager },
): readonly string[] {
	const manifest = manifestText({ name, platform, orm });
	const hasVendor = tarballs.length > 0;
	const texts = new Map([
		['package.json', manifest],
		...projectFiles(name, { hasVendor, database, orm, manager }),
	]);
	const forPnpm = pnpmSettingsText(hasVendor ? platform : {}, orm);
	if (forPnpm !== '' && (hasVendor || manager === 'pnpm'))
		texts.set('pnpm-workspace.yaml', forPnpm);
	const copies = tarballs.map((from) => [from, join('vendor', basename(from))] as const);
	try {
		for (const [file, text] of texts) {
			mkdirSync(dirname(join(directory, file)), { recursive: true });
			writeFileSync(join(directory, file), text, { flag: 'wx' });
		}
		for (const [from, to] of copies) {
			mkdirSync(dirname(join(directory, to)), { recursive: true });
			copyFileSync(from, join(directory, to));
		}
	} catch (error) {
		throw new UsageError(
			`${path} cannot be written: ${(error as Error).message}. The project is incomplete: remove it.`,
		);
	}
	return [...texts.keys(), ...copies.map(([, to]) => to)].sort();
}
