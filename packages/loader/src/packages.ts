import { findPackageJSON } from 'node:module';
import { dirname, join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { readText } from './files.ts';
import { consultedPaths, isInstalled } from './sources.ts';

const PACKAGE_NAME = /^(?:@[^/]+\/)?[^/#]+$/;

/** Returns the paths that the name of a package without `exports` may mean. Node looks only for JavaScript there. */
export function entriesOfPackage(specifier: string, importer: string): readonly string[] {
	if (!PACKAGE_NAME.test(specifier)) return [];
	try {
		const file = findPackageJSON(specifier, importer) as string;
		const { main = 'index', exports } = JSON.parse(readText(pathToFileURL(file).href));
		return exports === undefined ? [join(dirname(file), main)] : [];
	} catch {
		// The import itself reports a missing package.
		return [];
	}
}

/** Publishes the package.json whose `imports` apply to a module. */
export function publishPackageJson(url: string): void {
	if (!consultedPaths.hasSubscribers || isInstalled(url)) return;
	const file = findPackageJSON(url);
	if (file !== undefined) consultedPaths.publish(file);
}
