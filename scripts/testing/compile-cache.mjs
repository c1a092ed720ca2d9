import { existsSync, readdirSync, rmSync } from 'node:fs';

/** About 100 MB. Node never deletes an entry, and the projects of tests have new paths in each run. */
const ENTRIES_MAX = 20_000;

/** Makes the processes that this one starts share a compile cache, and empties it if it is too large. */
export function useCompileCache(directory) {
	if (existsSync(directory) && readdirSync(directory, { recursive: true }).length > ENTRIES_MAX) {
		rmSync(directory, { recursive: true, force: true });
	}
	process.env.NODE_COMPILE_CACHE ??= directory;
	// Otherwise each module of an app gets an entry for each simulated process.
	process.env.NODE_COMPILE_CACHE_PORTABLE ??= '1';
}
