import { hex } from '../../context/hex.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Place } from './disk-log.ts';

/** The format of all files in the directory of a member. */
const format = 1;

/** The text of a small file of a member: the fields, behind the format and their checksum. */
export function encodeChecked({ host }: Place, fields: object): string {
	const checksum = hex(host.crypto.digest(JSON.stringify(fields)));
	return `${JSON.stringify({ format, checksum, ...fields })}\n`;
}

/** Returns `undefined` for a damaged text. @throws {FlotillaError} `FLOTILLA_DATA_NEWER` */
export function decodeChecked<T>({ host, directory }: Place, text: string): T | undefined {
	const { format: found, checksum, ...fields } = parsed(text);
	if (typeof found === 'number' && found > format) {
		const message = `The directory ${directory} has format ${found}; this version supports up to ${format}.`;
		throw new FlotillaError('FLOTILLA_DATA_NEWER', message);
	}
	return checksum === hex(host.crypto.digest(JSON.stringify(fields))) ? (fields as T) : undefined;
}

function parsed(text: string): { readonly format?: unknown; readonly checksum?: unknown } {
	try {
		return JSON.parse(text) ?? {};
	} catch {
		return {};
	}
}
