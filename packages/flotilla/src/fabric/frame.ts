import { FlotillaError } from '../errors/flotilla-error.ts';
import { limits } from '../limits.ts';

/** The kinds of frames, by their number on the wire. See docs/reference/wire.md. */
export const frameKind = {
	greeting: 1,
	hello: 2,
	welcome: 3,
	closing: 4,
	ping: 5,
	pong: 6,
	draining: 7,
	request: 16,
	cancel: 17,
	credit: 18,
	message: 19,
	reply: 32,
	refusal: 33,
	error: 34,
	item: 35,
	end: 36,
	replay: 37,
	seen: 38,
} as const;

export type FrameKind = (typeof frameKind)[keyof typeof frameKind];

/** Bytes, or text that is sent as UTF-8. */
export type Body = string | Uint8Array;

/** The length of the rest (4), the kind (1) and the number of the exchange (4). */
const headBytes = 9;
const lengthBytes = 4;
const firstBytes = 4_096;
/** The largest buffer that a connection keeps for its next frames. */
const keptBytes = 65_536;

const known: ReadonlySet<number> = new Set(Object.values(frameKind));
const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Encodes frames into one buffer after another. */
export class FrameWriter {
	#bytes: Uint8Array = new Uint8Array(firstBytes);
	/** The place of the first byte that was not taken. */
	#start = 0;
	#end = 0;

	/** The number of bytes since the last `take`. */
	get sizeBytes(): number {
		return this.#end - this.#start;
	}

	/**
	 * @param exchange 0 to 2^32 - 1.
	 * @param name The handler of a request or message; empty for other kinds.
	 * @throws {FlotillaError} `FLOTILLA_BODY_TOO_LARGE`: the frame would exceed its limit. Earlier frames
	 *   are unchanged.
	 */
	add(kind: FrameKind, exchange: number, body: Body, name = ''): void {
		// Refuse an oversized body before making room for it.
		if (body.length > limits.frameBytes) throw tooLarge(body.length);
		const head = name === '' ? '' : `${name}\n`;
		const isText = typeof body === 'string';
		const text = isText ? head + body : head;
		this.#makeRoom(headBytes + text.length * 3 + (isText ? 0 : body.length));
		const bytes = this.#bytes;
		const start = this.#end;
		const { written } = encoder.encodeInto(text, bytes.subarray(start + headBytes));
		if (!isText) bytes.set(body, start + headBytes + written);
		const sizeBytes = headBytes - lengthBytes + written + (isText ? 0 : body.length);
		if (sizeBytes > limits.frameBytes) throw tooLarge(sizeBytes);
		writeUint32(bytes, start, sizeBytes);
		bytes[start + 4] = kind;
		writeUint32(bytes, start + 5, exchange);
		this.#end = start + lengthBytes + sizeBytes;
	}

	/** Returns all frames so far. The next ones follow in the same memory while there is room. */
	take(): Uint8Array {
		const taken = this.#bytes.subarray(this.#start, this.#end);
		this.#start = this.#end;
		return taken;
	}

	#makeRoom(moreBytes: number): void {
		if (this.#end + moreBytes <= this.#bytes.length) return;
		const waiting = this.#bytes.subarray(this.#start, this.#end);
		const usualBytes = Math.min(this.#bytes.length, keptBytes);
		this.#bytes = new Uint8Array(Math.max(usualBytes, (waiting.length + moreBytes) * 2));
		this.#bytes.set(waiting);
		this.#start = 0;
		this.#end = waiting.length;
	}
}

/** Receives a frame. The body is a view: copy the parts that are needed after the call. */
export type TakeFrame = (kind: FrameKind, exchange: number, body: Uint8Array) => void;

/** Decodes the frames of a byte stream, whose chunks may split or join them. */
export class FrameReader {
	/** The largest length that a frame may announce. Small until the other side has authenticated. */
	maxBytes: number;
	/** The first part of an incomplete frame. */
	#rest: Uint8Array = new Uint8Array(0);
	#restBytes = 0;

	constructor(maxBytes: number) {
		this.maxBytes = maxBytes;
	}

	/**
	 * Calls `take` with each frame that `bytes` completes, in order. Buffers at most one frame and the bytes
	 * of one call.
	 *
	 * @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`: the rest of the stream cannot be decoded.
	 */
	read(bytes: Uint8Array, take: TakeFrame): void {
		let at = 0;
		while (this.#restBytes > 0 && at < bytes.length) at = this.#complete(bytes, at, take);
		while (at < bytes.length) {
			const available = bytes.length - at;
			const sizeBytes = available < lengthBytes ? undefined : this.#sizeAt(bytes, at);
			if (sizeBytes === undefined || available < sizeBytes) {
				this.#keep(bytes.subarray(at), sizeBytes);
				return;
			}
			this.#hand(bytes, at, sizeBytes, take);
			at += sizeBytes;
		}
	}

	/** Completes the buffered frame if possible. Returns the number of consumed bytes. */
	#complete(bytes: Uint8Array, at: number, take: TakeFrame): number {
		const known = this.#restBytes >= lengthBytes;
		const wanted = known ? this.#sizeAt(this.#rest, 0) : lengthBytes;
		const count = Math.min(wanted - this.#restBytes, bytes.length - at);
		this.#keep(bytes.subarray(at, at + count), wanted);
		if (known && this.#restBytes === wanted) {
			const frame = this.#rest;
			this.#restBytes = 0;
			this.#rest = new Uint8Array(0);
			this.#hand(frame, 0, wanted, take);
		} else if (this.#restBytes === lengthBytes) this.#sizeAt(this.#rest, 0);
		return at + count;
	}

	/** Buffers bytes. Grows with the received bytes, so that an announced length alone costs no memory. */
	#keep(bytes: Uint8Array, wanted: number | undefined): void {
		const needed = this.#restBytes + bytes.length;
		if (needed > this.#rest.length) {
			const roomy = Math.min(wanted ?? firstBytes, Math.max(needed, this.#rest.length * 2, 64));
			const grown = new Uint8Array(Math.max(needed, roomy));
			grown.set(this.#rest.subarray(0, this.#restBytes));
			this.#rest = grown;
		}
		this.#rest.set(bytes, this.#restBytes);
		this.#restBytes = needed;
	}

	/** The size of the frame that begins at this offset. */
	#sizeAt(bytes: Uint8Array, at: number): number {
		const sizeBytes = readUint32(bytes, at);
		if (sizeBytes < headBytes - lengthBytes) throw malformed(`its length is ${sizeBytes}`);
		if (sizeBytes > this.maxBytes) {
			throw malformed(`its length is ${sizeBytes}, more than ${this.maxBytes}`);
		}
		return sizeBytes + lengthBytes;
	}

	#hand(bytes: Uint8Array, at: number, sizeBytes: number, take: TakeFrame): void {
		const kind = bytes[at + lengthBytes] as number;
		if (!known.has(kind)) throw malformed(`its kind is ${kind}`);
		const body = bytes.subarray(at + headBytes, at + sizeBytes);
		take(kind as FrameKind, readUint32(bytes, at + lengthBytes + 1), body);
	}
}

/**
 * Decodes the text of a body.
 *
 * @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`
 */
export function textOf(body: Uint8Array): string {
	if (body.length === 0) return '';
	try {
		return decoder.decode(body);
	} catch {
		throw malformed('its body is not UTF-8');
	}
}

/** Splits the body of a request or message into the name of its handler and the rest. */
export function splitName(body: Uint8Array): readonly [name: string, rest: Uint8Array] {
	// Names are short and ASCII, so this is cheaper than a native search and a decoder.
	let name = '';
	for (let at = 0; at < body.length && at <= limits.handlerNameLength; at++) {
		const byte = body[at] as number;
		if (byte === lineFeed && at > 0) return [name, body.subarray(at + 1)];
		if (byte === lineFeed || byte > 0x7f) break;
		name += String.fromCharCode(byte);
	}
	throw malformed('it names no handler');
}

const lineFeed = 10;

/**
 * Parses a JSON body, unless it is nested too deeply for the functions that read its values.
 *
 * @throws {FlotillaError} `FLOTILLA_FRAME_MALFORMED`
 */
export function parseBody(body: Uint8Array): unknown {
	checkDepth(body);
	const text = textOf(body);
	try {
		return JSON.parse(text);
	} catch {
		throw malformed('it is not JSON');
	}
}

function checkDepth(body: Uint8Array): void {
	// Each level has two brackets.
	if (body.length <= limits.frameDepth * 2) return;
	let depth = 0;
	for (let at = 0; at < body.length; at++) {
		const byte = body[at] as number;
		if (byte === quotationMark) at = endOfText(body, at + 1);
		// Brackets and braces differ in one bit.
		else if ((byte | 0x20) === openingBrace) {
			if (++depth > limits.frameDepth) {
				throw malformed(`it is nested deeper than ${limits.frameDepth} levels`);
			}
		} else if ((byte | 0x20) === closingBrace) depth--;
	}
}

/** Returns the place of the quotation mark that ends a text, which begins at `start`. */
function endOfText(body: Uint8Array, start: number): number {
	let plainBytes = 0;
	for (let at = start; at < body.length; at++) {
		const byte = body[at] as number;
		if (byte === quotationMark) return at;
		if (byte === backslash) at++;
		if (byte === backslash || ++plainBytes < nativeFromBytes) continue;
		// The native search is faster, but costs more to begin.
		const end = body.indexOf(quotationMark, at);
		if (end < 0 || !isEscaped(body, end)) return end < 0 ? body.length : end;
		at = end;
		plainBytes = 0;
	}
	return body.length;
}

/** Whether an odd number of backslashes stands before this place. */
function isEscaped(body: Uint8Array, place: number): boolean {
	let first = place;
	while (body[first - 1] === backslash) first--;
	return (place - first) % 2 === 1;
}

const nativeFromBytes = 64;
const quotationMark = 0x22;
const backslash = 0x5c;
const openingBrace = 0x7b;
const closingBrace = 0x7d;

/** The error for a malformed frame, which ends its connection. */
export function malformed(reason: string): FlotillaError {
	return new FlotillaError('FLOTILLA_FRAME_MALFORMED', `A frame is malformed: ${reason}.`);
}

function tooLarge(sizeBytes: number): FlotillaError {
	const message = `A frame of ${sizeBytes} bytes exceeds the limit of ${limits.frameBytes}.`;
	return new FlotillaError('FLOTILLA_BODY_TOO_LARGE', message);
}

function writeUint32(bytes: Uint8Array, at: number, value: number): void {
	bytes[at] = value >>> 24;
	bytes[at + 1] = value >>> 16;
	bytes[at + 2] = value >>> 8;
	bytes[at + 3] = value;
}

function readUint32(bytes: Uint8Array, at: number): number {
	const [a = 0, b = 0, c = 0, d = 0] = [bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]];
	return ((a << 24) | (b << 16) | (c << 8) | d) >>> 0;
}
