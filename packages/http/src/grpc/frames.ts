import { gunzipSync } from 'node:zlib';
import { FlotillaError } from 'flotilla';
import { malformed, unsupported } from '../rejections.ts';

/** The bytes before each message: whether it is compressed, and its length. */
export const FRAME_HEAD_BYTES = 5;

/** A message as it was sent. */
export interface Frame {
	readonly message: Buffer;
	readonly isGzipped: boolean;
}

export interface FrameRules {
	readonly bytesMax: number;
	readonly allowsGzip: boolean;
}

/** A message with its frame. Other protocols mark their last frame by `flags`. */
export function framed(message: Uint8Array, flags = 0): Buffer {
	const frame = Buffer.allocUnsafe(FRAME_HEAD_BYTES + message.length);
	frame.writeUInt8(flags, 0);
	frame.writeUInt32BE(message.length, 1);
	frame.set(message, FRAME_HEAD_BYTES);
	return frame;
}

/** Returns the first frame in the bytes that have arrived; `undefined` if it is incomplete. */
function firstFrame(bytes: Buffer, { bytesMax, allowsGzip }: FrameRules): Frame | undefined {
	const flag = bytes[0] ?? 0;
	const isGzipped = flag === 1 && allowsGzip;
	if (flag !== 0 && !isGzipped) unsupported('The message is compressed in an unsupported way.');
	if (bytes.length < FRAME_HEAD_BYTES) return undefined;
	const length = bytes.readUInt32BE(1);
	if (length > bytesMax) throw tooLargeMessage(bytesMax);
	const end = FRAME_HEAD_BYTES + length;
	if (bytes.length < end) return undefined;
	return { message: bytes.subarray(FRAME_HEAD_BYTES, end), isGzipped };
}

/** Takes the only message from a body. Throws like `GrpcCall.onlyMessage`. */
export function onlyFrame(bytes: Buffer, rules: FrameRules): Frame {
	const frame = firstFrame(bytes, rules);
	if (frame?.message.length === bytes.length - FRAME_HEAD_BYTES) return frame;
	malformed('The request must have exactly one whole message.');
}

/** Yields decompressed messages as they arrive. */
export async function* messagesOf(
	chunks: AsyncIterable<Buffer>,
	rules: FrameRules,
): AsyncIterable<Buffer> {
	let parts: Buffer[] = [];
	let missingBytes = 0;
	for await (const chunk of chunks) {
		parts.push(chunk);
		missingBytes -= chunk.length;
		// A large message is copied once, not for each of its chunks.
		if (missingBytes > 0) continue;
		let bytes = Buffer.concat(parts);
		for (let frame = firstFrame(bytes, rules); frame; frame = firstFrame(bytes, rules)) {
			yield frame.isGzipped ? gunzipped(frame.message, rules.bytesMax) : frame.message;
			bytes = bytes.subarray(FRAME_HEAD_BYTES + frame.message.length);
		}
		parts = bytes.length === 0 ? [] : [bytes];
		missingBytes =
			bytes.length < FRAME_HEAD_BYTES ? 0 : FRAME_HEAD_BYTES + bytes.readUInt32BE(1) - bytes.length;
	}
	if (parts.length > 0) malformed('The request ends within a message.');
}

function gunzipped(message: Buffer, bytesMax: number): Buffer {
	try {
		return gunzipSync(message, { maxOutputLength: bytesMax });
	} catch (error) {
		if ((error as { code?: unknown }).code === 'ERR_BUFFER_TOO_LARGE')
			throw tooLargeMessage(bytesMax);
		malformed('The message is not compressed with gzip, although its frame says so.');
	}
}

function tooLargeMessage(bytesMax: number): FlotillaError {
	const message = `The message has more than ${bytesMax} bytes, which is the limit here.`;
	return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message);
}
