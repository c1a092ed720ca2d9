import { hex } from '../../context/hex.ts';
import type { FileRules } from '../../contract/file-fields.ts';
import { acceptsType, safeFileName, safeFileType } from '../../contract/file-names.ts';
import type { StoredFile } from '../../contract/file-values.ts';
import { FlotillaError } from '../../errors/flotilla-error.ts';
import type { Cryptography } from '../../host/cryptography.ts';
import { formatLimits } from '../../host/format-limits.ts';
import type { FileServer, WrittenPart } from './file-server.ts';

/** The bytes of a file. A string counts as UTF-8. Streams of the web and of Node are async iterables. */
export type FileContent = string | Uint8Array | Blob | AsyncIterable<Uint8Array | string>;

export interface SentFile {
	readonly content: FileContent;
	readonly name: string;
	readonly type: string | undefined;
	readonly tenant: string | undefined;
	readonly rules: FileRules;
	/** See `PartRequest`. */
	readonly ticket?: string | undefined;
	readonly signal?: AbortSignal | undefined;
	/** Called before the upload's buffer grows to this size. It may throw. */
	readonly reserve?: (bytes: number) => void;
}

/**
 * Writes a file to a bucket, with one part in memory. The bucket deletes it again unless a transaction keeps it.
 *
 * @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`, `FLOTILLA_CONTENT_TYPE_UNSUPPORTED`: it breaks its rules.
 *   `FLOTILLA_UNAVAILABLE`, `FLOTILLA_CANCELLED`. And the error of its content.
 */
export async function sendFile(
	server: FileServer,
	crypto: Cryptography,
	sent: SentFile,
): Promise<StoredFile> {
	const { rules, ticket, tenant = '' } = sent;
	const name = safeFileName(sent.name);
	const type = safeFileType(sent.type);
	if (!acceptsType(rules, type)) {
		const message = `The file '${name}' has the type ${type}, but must be ${rules.types?.join(' or ')}.`;
		throw new FlotillaError('FLOTILLA_CONTENT_TYPE_UNSUPPORTED', message);
	}
	const digests: Uint8Array[] = [];
	let after: WrittenPart | undefined;
	let offset = 0;
	let checksum = '';
	try {
		for await (const { bytes, isLast } of partsOf({ ...sent, name })) {
			digests.push(crypto.digest(bytes));
			if (isLast) checksum = hex(crypto.digest(Buffer.concat(digests)));
			const last = isLast ? { name, type, checksum } : undefined;
			after = await server.write({ tenant, after, offset, ticket, last }, bytes);
			offset += bytes.length;
		}
	} catch (error) {
		// If this fails too, the upload expires.
		if (after !== undefined) await server.discard({ tenant, id: after.id }).catch(() => {});
		throw error;
	}
	return { name, type, sizeBytes: offset, checksum, '~object': `${server.service}/${after?.id}` };
}

/** Collects the sender's chunks, which may be tiny, in one buffer. Each part overwrites the one before. */
async function* partsOf({ content, name, rules, signal, reserve }: SentFile) {
	const { filePartBytes } = formatLimits;
	let buffer = Buffer.alloc(0);
	let filled = 0;
	let sizeBytes = 0;
	for await (const given of chunksOf(content)) {
		if (signal?.aborted)
			throw new FlotillaError('FLOTILLA_CANCELLED', 'The upload was cancelled.', {
				effect: 'none',
			});
		const chunk = typeof given === 'string' ? Buffer.from(given) : given;
		if (!ArrayBuffer.isView(chunk) || chunk.length !== chunk.byteLength)
			throw new TypeError(`The content of '${name}' must consist of bytes or strings.`);
		sizeBytes += chunk.length;
		if (sizeBytes > rules.maxBytes) throw fileTooLarge(name, rules);
		for (let at = 0; at < chunk.length;) {
			if (filled === filePartBytes) {
				yield { bytes: buffer, isLast: false };
				filled = 0;
			}
			const piece = chunk.subarray(at, at + filePartBytes - filled);
			if (filled + piece.length > buffer.length) {
				const size = Math.min(Math.max(4 * buffer.length, filled + piece.length), filePartBytes);
				reserve?.(size);
				const larger = Buffer.allocUnsafeSlow(size);
				buffer.copy(larger, 0, 0, filled);
				buffer = larger;
			}
			buffer.set(piece, filled);
			filled += piece.length;
			at += piece.length;
		}
	}
	yield { bytes: buffer.subarray(0, filled), isLast: true };
}

export function fileTooLarge(name: string, { maxBytes }: FileRules): FlotillaError {
	const message = `The file '${name}' has more than ${maxBytes} bytes (its \`maxBytes\`).`;
	return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message);
}

function chunksOf(
	content: FileContent,
): Iterable<Uint8Array | string> | AsyncIterable<Uint8Array | string> {
	if (typeof content === 'string' || ArrayBuffer.isView(content)) return [content];
	return Symbol.asyncIterator in content ? content : content.stream();
}
