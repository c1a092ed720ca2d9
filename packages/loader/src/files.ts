import { readFileSync, statSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { placed } from './placed-error.ts';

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

const decoder = new TextDecoder('utf-8', { fatal: true });

/**
 * Decodes a file of the user, without its byte order mark. Node would replace the bytes of another encoding.
 *
 * @throws {SyntaxError} It is not UTF-8.
 */
export function decodeSource(bytes: Uint8Array, url: string): string {
	try {
		return decoder.decode(bytes);
	} catch {
		throw placed(new SyntaxError('The file is not valid UTF-8'), url, 1);
	}
}
