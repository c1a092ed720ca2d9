import { once } from 'node:events';
import { flushCompileCache } from 'node:module';
import { toJavaScript } from '@flotilla/loader';
import { fileVersion } from '@flotilla/server/cli';
import type { DevRequest } from './messages.ts';
import { filesOfVariables } from './variables.ts';

/**
 * Loads the platform while the previous process still runs, and returns when that has ended. Until then it touches
 * neither the app nor its data. Ends this process if a new one would read anything else, as after an edit of `.env` or an
 * installation.
 *
 * @param versions The files that this process has read, with their versions from before.
 */
export async function waitAsSpare(
	request: DevRequest,
	versions: ReadonlyMap<string, string>,
): Promise<void> {
	const envFiles = filesOfVariables(request).join();
	process.channel?.ref();
	await Promise.all([once(process, 'message'), preload()]);
	process.channel?.unref();
	const hasChanged = versions.entries().some(([path, version]) => fileVersion(path) !== version);
	if (hasChanged || filesOfVariables(request).join() !== envFiles) process.exit();
}

/** Loads what a start would load on demand. */
async function preload(): Promise<void> {
	await import('@flotilla/api-page');
	await import('@flotilla/opentelemetry/collector');
	await import('flotilla/internal/admin');
	const { preloadRuntime } = await import('flotilla/internal/run');
	await preloadRuntime();
	// The changed file is not in the compile cache, so it needs the parser of TypeScript.
	toJavaScript('', 'let parser: unknown;');
	// Otherwise the end of this process would write it, while the next one waits.
	flushCompileCache();
}
