// Use these for lines of data. `node:readline` also ends a line at U+2028 and U+2029, which JSON does not escape.

/**
 * Yields each line with its line feed, and then any rest.
 *
 * @throws {Error} A line has more than `maxBytes`.
 */
export async function* byteLinesOf(
	chunks: AsyncIterable<Buffer>,
	maxBytes: number = Infinity,
): AsyncIterable<Buffer> {
	const parts: Buffer[] = [];
	let bytes = 0;
	for await (let rest of chunks) {
		for (let end = rest.indexOf('\n'); end >= 0; end = rest.indexOf('\n')) {
			yield Buffer.concat([...parts.splice(0), rest.subarray(0, end + 1)]);
			[rest, bytes] = [rest.subarray(end + 1), 0];
		}
		parts.push(rest);
		bytes += rest.length;
		if (bytes > maxBytes) throw new Error('A line is too long.');
	}
	if (bytes > 0) yield Buffer.concat(parts);
}

/** Yields each line of UTF-8 without its LF or CRLF, and then any rest. */
export async function* linesOf(chunks: AsyncIterable<Buffer>): AsyncIterable<string> {
	for await (const line of byteLinesOf(chunks)) yield line.toString().replace(/\r?\n$/, '');
}
