import { existsSync } from 'node:fs';
import { isAbsolute } from 'node:path';
import { pathToFileURL } from 'node:url';
import { runOutside } from '../kernel/kernel.ts';

const known = new Map<string, string>();

/**
 * Names a module in the same way in every checkout: by its path within its package, such as `src/orders.ts` or
 * `node_modules/zod/index.js`.
 *
 * @param file A URL or a path. Other names stay as they are.
 */
export function portablePath(file: string): string {
	if (!file.startsWith('file:') && !isAbsolute(file)) return file;
	const find = () => withinPackage(isAbsolute(file) ? pathToFileURL(file).href : file);
	return known.getOrInsertComputed(file, () => runOutside(find));
}

function withinPackage(url: string): string {
	const parts = url.split('/');
	const installed = parts.lastIndexOf('node_modules');
	if (installed >= 0) return parts.slice(installed).join('/');
	const first = parts.findLastIndex((_, index) =>
		existsSync(new URL([...parts.slice(0, index), 'package.json'].join('/'), url)),
	);
	// Without a package, only the name of the file remains.
	return parts.slice(first).join('/');
}
