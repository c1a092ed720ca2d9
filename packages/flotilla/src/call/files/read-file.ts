import type { StoredFile } from '../../contract/file-values.ts';
import { type ByteRange, type FileServer, placeOfFile } from './file-server.ts';
import { fileTransferLimits } from './limits.ts';

export interface ReadFile {
	readonly file: StoredFile;
	readonly tenant: string | undefined;
	/** Default: all of it. */
	readonly range?: ByteRange | undefined;
	/** Chooses the size of each read, up to `fastReadBytes` and its argument. It may throw. Default: `readBytes`. */
	readonly nextReadBytes?: ((restBytes: number) => number) | undefined;
}

/** Reads a file piece by piece, no faster than its reader. */
export async function* readFile(server: FileServer, read: ReadFile): AsyncGenerator<Uint8Array> {
	const { file, tenant = '', range = { offset: 0, length: file.sizeBytes } } = read;
	const { id } = placeOfFile(file);
	const end = range.offset + range.length;
	for (let { offset } = range; offset < end;) {
		const length = Math.min(
			read.nextReadBytes?.(end - offset) ?? fileTransferLimits.readBytes,
			end - offset,
		);
		yield* await server.read({ tenant, id, offset, length });
		offset += length;
	}
}

/** Like `readFile`. It fetches nothing before the first read. */
export function fileStream(server: FileServer, read: ReadFile): ReadableStream<Uint8Array> {
	return ReadableStream.from(readFile(server, read));
}
