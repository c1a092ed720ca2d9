import { FlotillaError } from '../errors/flotilla-error.ts';
import { formatLimits } from '../host/format-limits.ts';
import { type Body, type FrameKind, headBytes, lengthBytes, lineFeed } from './frame.ts';

/** A body that writes itself into its frame, so that it needs no separate buffer. */
export interface Encodable {
	readonly sizeBytes: number;
	/** Fills all `sizeBytes` bytes from `at`: the buffer is not cleared. Must not throw. */
	writeTo(bytes: Buffer, at: number): void;
}

/** A larger buffer serves only a larger frame. The allocator reuses buffers of this size, but maps each large one from the system. */
const chunkBytesMax = 65_536;

/** Encodes each frame once, into the buffer of its batch. Between two batches it holds no memory. */
export class FrameWriter {
	/** The number of bytes since the last `take`. */
	sizeBytes = 0;
	#filled: Uint8Array[] = [];
	#chunk: Buffer | undefined;
	#end = 0;
	#lastBatchBytes = 0;

	/**
	 * @param exchange 0 to 2^32 - 1.
	 * @param name The handler of a request or message, in ASCII; empty for other kinds.
	 * @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`: the frame would exceed its limit. Earlier frames
	 *   are unchanged.
	 */
	add(kind: FrameKind, exchange: number, body: Body | Encodable, name = ''): void {
		const bodyOffset = headBytes + (name === '' ? 0 : name.length + 1);
		const frameBytes = bodyOffset + sizeOf(body);
		const length = frameBytes - lengthBytes;
		if (length > formatLimits.frameBytes) throw tooLarge(length);
		const chunk = this.#chunkFor(frameBytes);
		const at = this.#end;
		chunk.writeUint32BE(length, at);
		chunk[at + lengthBytes] = kind;
		chunk.writeUint32BE(exchange, at + lengthBytes + 1);
		if (name !== '') writeName(chunk, at + headBytes, name);
		if (typeof body === 'string') chunk.write(body, at + bodyOffset);
		else if ('writeTo' in body) body.writeTo(chunk, at + bodyOffset);
		else chunk.set(body, at + bodyOffset);
		this.#end += frameBytes;
		this.sizeBytes += frameBytes;
	}

	/** Returns all frames so far, in chunks of whole frames. */
	take(): Uint8Array[] {
		this.#closeChunk();
		const chunks = this.#filled;
		this.#filled = [];
		this.#lastBatchBytes = this.sizeBytes;
		this.sizeBytes = 0;
		return chunks;
	}

	/** A batch is probably as large as the one before. If it is larger, its chunk doubles, because each chunk costs a system call. */
	#chunkFor(frameBytes: number): Buffer {
		if (this.#end + frameBytes <= (this.#chunk?.length ?? 0)) return this.#chunk as Buffer;
		if (this.#end + frameBytes > chunkBytesMax) this.#closeChunk();
		const expectedBytes = Math.min(
			Math.max(this.#lastBatchBytes, 2 * this.sizeBytes),
			chunkBytesMax,
		);
		const grown = Buffer.allocUnsafe(Math.max(this.#end + frameBytes, expectedBytes));
		this.#chunk?.copy(grown, 0, 0, this.#end);
		this.#chunk = grown;
		return grown;
	}

	#closeChunk(): void {
		if (this.#chunk === undefined) return;
		this.#filled.push(new Uint8Array(this.#chunk.buffer, this.#chunk.byteOffset, this.#end));
		this.#chunk = undefined;
		this.#end = 0;
	}
}

function sizeOf(body: Body | Encodable): number {
	if (typeof body === 'string') return Buffer.byteLength(body);
	return 'writeTo' in body ? body.sizeBytes : body.length;
}

/** Names are short, so this is cheaper than the native encoder. */
function writeName(bytes: Uint8Array, at: number, name: string): void {
	for (let index = 0; index < name.length; index++) bytes[at + index] = name.charCodeAt(index);
	bytes[at + name.length] = lineFeed;
}

function tooLarge(sizeBytes: number): FlotillaError {
	const message = `A frame of ${sizeBytes} bytes exceeds the limit of ${formatLimits.frameBytes} (fixed limit 'frameBytes'). Send the value in pages, or as a stream.`;
	return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message);
}
