import { FlotillaError } from 'flotilla';
import { malformed, unsupported } from '../refusals.ts';

/** The bytes before each message: whether it is compressed, and its length. */
export const FRAME_HEAD_BYTES = 5;

/** A message with its frame. */
export function framed(message: Uint8Array): Buffer {
	const frame = Buffer.allocUnsafe(FRAME_HEAD_BYTES + message.length);
	frame.writeUInt8(0, 0);
	frame.writeUInt32BE(message.length, 1);
	frame.set(message, FRAME_HEAD_BYTES);
	return frame;
}

/**
 * Takes the first message from the bytes that have arrived; `undefined` when it is incomplete.
 *
 * @throws {FlotillaError} `FLOTILLA_CONTENT_TYPE_UNSUPPORTED`: it is compressed. `FLOTILLA_BODY_TOO_LARGE`
 */
function takeFrame(
	bytes: Buffer,
	bytesMax: number,
): { readonly message: Buffer; readonly rest: Buffer } | undefined {
	if (bytes.length > 0 && bytes[0] !== 0)
		unsupported('The message is compressed, which is not supported.');
	if (bytes.length < FRAME_HEAD_BYTES) return undefined;
	const end = FRAME_HEAD_BYTES + bytes.readUInt32BE(1);
	if (end - FRAME_HEAD_BYTES > bytesMax) {
		const message = `The message has more than ${bytesMax} bytes, which is the limit here.`;
		throw new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message);
	}
	if (bytes.length < end) return undefined;
	return { message: bytes.subarray(FRAME_HEAD_BYTES, end), rest: bytes.subarray(end) };
}

/**
 * The only message of a request.
 *
 * @throws {FlotillaError} What `takeFrame` throws; `FLOTILLA_REQUEST_MALFORMED`: there is none, or more than one.
 */
export function onlyMessage(bytes: Buffer, bytesMax: number): Buffer {
	const taken = takeFrame(bytes, bytesMax);
	if (taken !== undefined && taken.rest.length === 0) return taken.message;
	malformed('The request must have exactly one whole message.');
}

/** The messages of a request, while they arrive. */
export async function* messagesOf(
	chunks: AsyncIterable<Buffer>,
	bytesMax: number,
): AsyncIterable<Buffer> {
	let bytes: Buffer = Buffer.alloc(0);
	for await (const chunk of chunks) {
		bytes = Buffer.concat([bytes, chunk]);
		for (let taken = takeFrame(bytes, bytesMax); taken; taken = takeFrame(bytes, bytesMax)) {
			yield taken.message;
			bytes = taken.rest;
		}
	}
}
