import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** About 100 MB. Node never deletes an entry, and the projects of tests have new paths in each run. */
const ENTRIES_MAX = 20_000;

/** Makes the processes that this one starts share a compile cache. */
export function useCompileCache(directory) {
	emptyIfUnfit(directory);
	process.env.NODE_COMPILE_CACHE ??= directory;
	// Otherwise each module of an app gets an entry for each simulated process.
	process.env.NODE_COMPILE_CACHE_PORTABLE ??= '1';
}

/** Empties a cache that is too large, or that has been moved with the clone: its code reports the old paths in stack traces. */
export function emptyIfUnfit(directory) {
	const origin = join(directory, 'origin');
	const isInPlace = existsSync(origin) && readFileSync(origin, 'utf8') === directory;
	if (isInPlace && readdirSync(directory, { recursive: true }).length <= ENTRIES_MAX) return;
	rmSync(directory, { recursive: true, force: true });
	mkdirSync(directory, { recursive: true });
	writeFileSync(origin, directory);
}
