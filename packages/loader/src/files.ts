import { readFileSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

export function isFile(path: string): boolean {
	try {
		return statSync(path, { throwIfNoEntry: false })?.isFile() === true;
	} catch {
		// A part of the path is a file, or may not be read.
		return false;
	}
}

/** Returns an empty string if there is no such file, as for the code of `node --eval`. */
export function readText(url: string): string {
	const path = fileURLToPath(url);
	return isFile(path) ? readFileSync(path, 'utf8') : '';
}
