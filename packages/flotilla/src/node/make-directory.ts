import { mkdir, open, stat } from 'node:fs/promises';
import { dirname, resolve } from 'node:path';

/**
 * Creates a directory and its parents durably, accessible only to this user. Creates each level
 * separately: where nothing can be created, as below /proc, Node's own recursion never ends.
 */
export async function makeDirectoryDurably(path: string): Promise<void> {
	const missing: string[] = [];
	for (
		let directory = resolve(path);
		!(await isDirectory(directory));
		directory = dirname(directory)
	) {
		missing.unshift(directory);
	}
	for (const directory of missing) {
		await mkdir(directory, { mode: 0o700 }).catch((error: NodeJS.ErrnoException) => {
			// Another process created it first.
			if (error.code !== 'EEXIST') throw error;
		});
		await syncDirectory(dirname(directory));
	}
}

/** Makes the names in a directory durable. */
export async function syncDirectory(path: string): Promise<void> {
	// Windows cannot open a directory, but its journal keeps names consistent.
	if (process.platform === 'win32') return;
	const directory = await open(path, 'r');
	try {
		await directory.sync();
	} finally {
		await directory.close();
	}
}

/** Rejects with `ENOTDIR` if the path is a file or below one. */
async function isDirectory(path: string): Promise<boolean> {
	const found = await stat(path).catch((error: NodeJS.ErrnoException) => {
		if (error.code === 'ENOENT') return undefined;
		throw error;
	});
	if (found === undefined) return false;
	if (found.isDirectory()) return true;
	throw Object.assign(new Error(`${path} is a file, not a directory`), { code: 'ENOTDIR' });
}
