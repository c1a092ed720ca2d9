import { emptyIfUnfit } from '../../packages/flotilla/bin/compile-cache.js';

/** Makes the processes that this one starts share a compile cache. */
export function useCompileCache(directory) {
	// The projects of tests have new paths in each run, so a daily check is too rare.
	emptyIfUnfit(directory, 0);
	process.env.NODE_COMPILE_CACHE ??= directory;
	// Otherwise each module of an app gets an entry for each simulated process.
	process.env.NODE_COMPILE_CACHE_PORTABLE ??= '1';
}
