import { readFileSync } from 'node:fs';
import { FlotillaError } from '../errors/flotilla-error.ts';

const decoder = new TextDecoder('utf-8', { fatal: true });

/**
 * Decodes the bytes that a user hands to the platform. They must be UTF-8; a byte order mark is removed.
 *
 * @param name Names the source in the error, such as the path of a file.
 * @throws {FlotillaError} `FLOTILLA_FILE_ENCODING`
 */
export function decodeText(bytes: Uint8Array, name: string): string {
	// No text has a zero byte, but UTF-16 without a mark would pass the decoder with them.
	if (bytes.includes(0)) throw notUtf8(name);
	try {
		return decoder.decode(bytes);
	} catch (error) {
		throw error instanceof TypeError ? notUtf8(name) : error;
	}
}

/**
 * Reads a text file of a user, as `decodeText` decodes it.
 *
 * @throws {FlotillaError} `FLOTILLA_FILE_ENCODING`. Otherwise the errors of `readFileSync`.
 */
export function readTextFile(path: string): string {
	return decodeText(readFileSync(path), path);
}

function notUtf8(name: string): FlotillaError {
	return new FlotillaError('FLOTILLA_FILE_ENCODING', `${name} is not valid UTF-8.`);
}
