import { existsSync, realpathSync } from 'node:fs';
import { createRequire, isBuiltin } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runOutside } from '../kernel/kernel.ts';
import { isOfApp } from '../recording/call-site.ts';
import type { Sources } from '../recording/sources.ts';

/** A dynamic import outside of types, with its specifier if that is a literal. */
const IMPORT = /\bimport\((?<!typeof import\()(?![^()]*\)\.[A-Z])\s*(?:['"]([^'"]+)['"])?/g;

const PACKAGE_NAME = /^(?:@[\w.-]+\/)?\w[\w.-]*/;

/** Whether the app may import one of its files later. Installed packages, which Prisma's client imports so, do not count. */
export function importsFileLater(sources: Sources): boolean {
	return sources
		.matchesInApp(IMPORT)
		.some(({ url, match: [, specifier] }) => !specifier || !isInstalled(specifier, url));
}

/** An alias of `tsconfig.json` has no directory, and that of a workspace leads back into the app. */
function isInstalled(specifier: string, importer: string): boolean {
	if (isBuiltin(specifier)) return true;
	const [name] = PACKAGE_NAME.exec(specifier) ?? [];
	if (name === undefined) return false;
	return runOutside(() => {
		const directories = createRequire(importer).resolve.paths(name) ?? [];
		const home = directories.map((directory) => join(directory, name)).find(existsSync);
		return home !== undefined && !isOfApp(pathToFileURL(realpathSync(home)).href);
	});
}
