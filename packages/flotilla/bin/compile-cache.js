// Node never deletes an entry of its compile cache, and its default directory is shared by all checkouts and by other
// tools. A cache in the project disappears with the project, and may be emptied.
import { mkdirSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import module from 'node:module';
import { dirname, join } from 'node:path';

/** A project needs about 10 MB. Renamed files and new versions of Node and of packages add to that. */
const SIZE_MAX_BYTES = 100_000_000;
const CHECK_EVERY_MS = 24 * 60 * 60 * 1_000;

/** Enables the compile cache for this process, its worker threads and its children. */
export function useCompileCache(nodeModules) {
	if (process.env.NODE_DISABLE_COMPILE_CACHE !== undefined) return;
	module.enableCompileCache(
		process.env.NODE_COMPILE_CACHE || prepared(join(nodeModules, '.cache', 'flotilla')),
	);
	// Node adds a directory for its version, and would add another one in each child.
	const ofVersion = module.getCompileCacheDir();
	if (ofVersion !== undefined) process.env.NODE_COMPILE_CACHE ||= dirname(ofVersion);
}

/** Returns the directory, or `undefined` for Node's default if it is read-only, as in an image. */
function prepared(directory) {
	try {
		emptyIfUnfit(directory);
		return directory;
	} catch {
		return undefined;
	}
}

/**
 * Empties a cache that is too large, or that has been moved. Its file `origin` has the path of the cache, and the time
 * of the last check of its size as its modification time.
 */
export function emptyIfUnfit(directory, checkEveryMs = CHECK_EVERY_MS) {
	const origin = join(directory, 'origin');
	const checkedMs = statSync(origin, { throwIfNoEntry: false })?.mtimeMs;
	if (checkedMs !== undefined) {
		// The code of a moved cache would report the old paths in stack traces.
		const isInPlace = readFileSync(origin, 'utf8') === directory;
		if (isInPlace && Math.abs(Date.now() - checkedMs) < checkEveryMs) return;
		if (!isInPlace || sizeBytesOf(directory) > SIZE_MAX_BYTES) {
			rmSync(directory, { recursive: true, force: true });
		}
	}
	mkdirSync(directory, { recursive: true });
	writeFileSync(origin, directory);
}

function sizeBytesOf(directory) {
	return readdirSync(directory, { recursive: true })
		.map((name) => statSync(join(directory, name), { throwIfNoEntry: false })?.size ?? 0)
		.reduce((sum, size) => sum + size, 0);
}
