import { subscribe } from 'node:diagnostics_channel';
import module from 'node:module';
import { fileURLToPath } from 'node:url';
import { consultedPaths } from '@flotilla/loader';
import { fileVersion } from '@flotilla/server/cli';

/**
 * Reports each file that this process loads as a module from now on, and each one that it could not
 * find. Also reports what `migrationsFrom` and the loader read.
 *
 * @param report Gets the version from before the file was read, so that no later change is missed.
 */
export function reportLoadedFiles(
	report: (path: string, version: string, isInstalled?: boolean) => void,
): void {
	const notify = (url: string | undefined): void => {
		if (url === undefined || !url.startsWith('file:')) return;
		const path = fileURLToPath(url);
		report(path, fileVersion(path), url.includes('/node_modules/'));
	};
	for (const name of ['flotilla:migration-path', consultedPaths.name]) {
		subscribe(name, (path) => report(path as string, fileVersion(path as string)));
	}
	module.registerHooks({
		resolve(specifier, context, next) {
			try {
				return next(specifier, context);
			} catch (error) {
				if (/^\.{0,2}\//.test(specifier)) notify(URL.parse(specifier, context.parentURL)?.href);
				throw error;
			}
		},
		load(url, context, next) {
			notify(url);
			return next(url, context);
		},
	});
}
