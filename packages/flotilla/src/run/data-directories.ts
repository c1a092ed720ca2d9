import { FlotillaError, isFlotillaError } from '../errors/flotilla-error.ts';
import type { Disk } from '../host/disk.ts';
import { basename, dirname, join, resolve } from '../node/paths.ts';
import {
	checkOwner,
	DESCRIPTION_FILE,
	type Description,
	readDescription,
} from './data-description.ts';

/** A directory with its content at the start. */
export interface Directory {
	readonly path: string;
	readonly names: readonly string[];
	readonly description: Description | undefined;
}

/** The directories on this machine that may hold data of an app. */
export interface Directories {
	/** The directory of this process. */
	readonly own: Directory;
	/** The directory of the app, which gets new databases. It is `own` unless several processes share it. */
	readonly main: Directory;
	/** Those two, and the directories of the app's other processes, past and present. */
	readonly all: readonly Directory[];
	/** Before the first start in a project: the directories of its other apps, and other data directories of this one. */
	readonly otherApps: readonly Directory[];
}

/** The directory of a project that has a directory for each app. */
const PROJECT_ROOT = '.flotilla';

/** Whether earlier versions gave such a name to the directory of a process: `orders-1`, `worker-2`. */
export function isNamedLikeProcess(path: string): boolean {
	return /^[a-z][a-zA-Z0-9-]*-\d{1,3}$/.test(basename(path));
}

/**
 * Finds the directories of an app. Those of its processes are inside its own or, in a project's `.flotilla`, beside it.
 *
 * @throws {FlotillaError} `FLOTILLA_DATA_NEWER`, `FLOTILLA_DATA_MISMATCH`, or an error of the disk.
 */
export async function findDirectories(
	disk: Disk,
	app: string,
	{ dataDir, appDir }: { readonly dataDir: string; readonly appDir?: string | undefined },
): Promise<Directories> {
	const own = await readDirectory(disk, resolve(dataDir));
	checkOwner(own.description, own.path, app);
	const main = await mainOf(disk, own, appDir);
	checkOwner(main.description, main.path, app);
	const root = dirname(main.path);
	const isInProject = basename(root) === PROJECT_ROOT && basename(main.path) === app;
	const parents = isInProject ? [main, await readDirectory(disk, root)] : [main];
	const all = new Map([own, main].map((directory) => [directory.path, directory]));
	const otherApps: Directory[] = [];
	// The list grows: a process has the directories of its workers inside its own.
	for (const parent of parents) {
		for (const found of await describedIn(disk, parent, parent.path === root ? `${app}-` : '')) {
			if (found.description?.app !== app) otherApps.push(found);
			else if (found.path !== main.path && belongsTo(main, found, parent)) {
				await disk.protectDirectory(found.path, DESCRIPTION_FILE);
				if (!all.has(found.path)) all.set(found.path, found);
				parents.push(found);
			} else if (found.path !== main.path) otherApps.push(found);
		}
	}
	const isFirst = isInProject && !parents[1]?.names.includes(app);
	return { own, main, all: [...all.values()], otherApps: isFirst ? otherApps : [] };
}

/** The directory of a process remembers that of its app, for commands that are given only the former. */
async function mainOf(disk: Disk, own: Directory, appDir: string | undefined): Promise<Directory> {
	const path =
		appDir === undefined ? resolve(own.path, own.description?.appDir ?? '.') : resolve(appDir);
	if (path === own.path) return own;
	const main = await readDirectory(disk, path);
	if (appDir !== undefined || main.description !== undefined) return main;
	if (own.description?.format === 1) return own;
	throw new FlotillaError(
		'FLOTILLA_DATA_MISMATCH',
		`The databases of the process in ${own.path} were in ${path}, which is gone. Nothing was changed. Restore it, or start with that or a new directory.`,
	);
}

function belongsTo(
	main: Directory,
	{ path, names, description }: Directory,
	parent: Directory,
): boolean {
	if (description?.appDir !== undefined) return resolve(path, description.appDir) === main.path;
	// Earlier versions did not say. Their `flotilla up` left a lock file beside the directories of its processes.
	const wasFleet = parent.names.includes(`${description?.app}.lock`);
	return wasFleet || isNamedLikeProcess(path) || (parent !== main && names.includes('replicated'));
}

/** @param prefix Begins the names of the directories whose damage matters, because they may be the app's. */
async function describedIn(
	disk: Disk,
	parent: Directory,
	prefix: string,
): Promise<readonly Directory[]> {
	const found: Directory[] = [];
	for (const name of parent.names.filter((name) => !name.includes('.') && name !== 'lock')) {
		try {
			const directory = await readDirectory(disk, join(parent.path, name));
			if (directory.description !== undefined) found.push(directory);
		} catch (error) {
			// Otherwise it is a file, or belongs to another user.
			const isDamaged =
				isFlotillaError(error, 'FLOTILLA_DATA_MISMATCH') ||
				isFlotillaError(error, 'FLOTILLA_DATA_NEWER');
			if (isDamaged && name.startsWith(prefix)) throw error;
		}
	}
	return found;
}

async function readDirectory(disk: Disk, path: string): Promise<Directory> {
	const names = (await disk.list(path)) ?? [];
	const description = names.includes(DESCRIPTION_FILE)
		? await readDescription(disk, path)
		: undefined;
	return { path, names, description };
}
