import { UsageError } from '@flotilla/server/cli';

/** Larger responses are useless in a terminal. */
const TEXT_BYTES_MAX = 67_108_864;

/**
 * Reads a response body of at most 64 MiB.
 *
 * @throws {UsageError} The body is larger.
 */
export async function boundedText(
	chunks: AsyncIterable<Uint8Array> | null,
	what: string,
): Promise<string> {
	return (await boundedBytes(chunks, what)).toString('utf8');
}

/**
 * Reads at most 64 MiB.
 *
 * @throws {UsageError} There are more.
 */
export async function boundedBytes(
	chunks: AsyncIterable<Uint8Array> | null,
	what: string,
): Promise<Buffer> {
	const read: Uint8Array[] = [];
	let bytes = 0;
	for await (const chunk of chunks ?? []) {
		bytes += chunk.byteLength;
		if (bytes > TEXT_BYTES_MAX) throw new UsageError(`${what} is longer than 64 MiB.`);
		read.push(chunk);
	}
	return Buffer.concat(read);
}
