import type { StoredFile } from '../../contract/file-values.ts';
import { type ByteRange, type FileServer, placeOfFile } from './file-server.ts';
import { fileTransferLimits } from './limits.ts';

export interface ReadFile {
	readonly file: StoredFile;
	readonly tenant: string | undefined;
	/** Default: all of it. */
	readonly range?: ByteRange | undefined;
}

/** Reads a file piece by piece, no faster than its reader. */
export async function* readFile(
	server: FileServer,
	{ file, tenant = '', range = { offset: 0, length: file.sizeBytes } }: ReadFile,
): AsyncGenerator<Uint8Array> {
	const { id } = placeOfFile(file);
	const { readBytes } = fileTransferLimits;
	const end = range.offset + range.length;
	for (let { offset } = range; offset < end; offset += readBytes)
		yield await server.read({ tenant, id, offset, length: Math.min(readBytes, end - offset) });
}

/** Like `readFile`. It fetches nothing before the first read. */
export function fileStream(server: FileServer, read: ReadFile): ReadableStream<Uint8Array> {
	return ReadableStream.from(readFile(server, read));
}
